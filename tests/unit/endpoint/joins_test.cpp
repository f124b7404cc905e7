// Which addresses a join tries, and what it makes of reports that come late or twice.
#include "endpoint/join/joins.hpp"

#include "support/catch.hpp"
#include "support/endpoint_bench.hpp"
#include "support/joins_bench.hpp"
#include "unit/endpoint/numbered_table.hpp"

namespace memberlist::endpoint::joins_test {

SocketAddress host(int number) {
    return SocketAddress::parse("10.0.0." + std::to_string(number) + ":7946").value();
}

struct Bench : test::JoinsBench {
    JoinId start(JoinKind kind, const std::vector<SocketAddress>& addresses) {
        const JoinId id = all.start({.kind = kind, .seeds = {"seeds.test"}});
        all.on_resolved(id, 0, "", addresses);
        return id;
    }
    std::optional<JoinAttempt> next_attempt() {
        return all.next_attempt(node.endpoint.members(), node.endpoint.state().self);
    }
    JoinAttempt next() { return next_attempt().value(); }
    JoinSummary summary() {
        all.finish_complete(node.out);
        return node.asked<Finish>().at(0).join;
    }

    test::EndpointBench node{EndpointConfig{}};
};

// The failure of a join whose dial, if there is one, succeeds.
Error failure_of(const std::string& seed, const EndpointConfig& config = {}) {
    test::EndpointBench node(config);
    node.endpoint.begin(node.now, OpId{1}, Join{{seed}}, node.out);
    for (const Connect& dial : node.asked<Connect>())
        node.endpoint.on_stream_connected(node.now, dial.id, node.out);
    return node.asked<Finish>().at(0).join.failures().at(0).error;
}

TEST_CASE("a seed with an unknown IPv6 zone fails without a name lookup") {
    CHECK(failure_of("[fe80::1%nosuchlink]:7946").code == Errc::resolve_failed);
}

TEST_CASE("a join that finds no free stream does not blame the connection") {
    const Error error{Errc::limit_exceeded, "too many streams are open"};
    CHECK(explain_dial_failure(error, host(2)).message() == error.message());
}

TEST_CASE("a join that exceeds the memory for streams names that limit") {
    EndpointConfig config;
    config.streams.held_bytes_max = 10;
    CHECK(failure_of("10.0.0.2", config).message() == "streams hold too many bytes; raise limits.held_bytes");
}

TEST_CASE("an address that a name server repeats is reported once") {
    Bench joins;
    joins.start(JoinKind::requested, {host(2), host(2)});
    joins.on_joined(joins.next());
    CHECK(joins.summary().seeds.at(0).joined == std::vector{host(2)});
}

TEST_CASE("a canceled join ignores whatever is still reported about it") {
    Bench joins;
    const JoinId id = joins.start(JoinKind::requested, {host(2)});
    const JoinAttempt attempt = joins.next();
    joins.all.cancel(id, Errc::operation_canceled, joins.node.out);
    SECTION("a failed lookup") { joins.all.on_resolved(id, 0, "", Errc::resolve_failed); }
    SECTION("a look") { joins.on_look(attempt, {}, true); }
    SECTION("a success") { joins.on_joined(attempt); }
    SECTION("a failure") { joins.on_failure(attempt, Errc::timed_out); }
    SECTION("another cancellation") { joins.all.cancel(id, Errc::shutting_down, joins.node.out); }
    CHECK(joins.summary().joined == 0);
    CHECK(joins.node.asked<Finish>().size() == 1);
    CHECK(joins.all.empty());
}

TEST_CASE("the ack of one seed proves nothing about another") {
    Bench joins;
    joins.start(JoinKind::requested, {host(2), host(3)});
    for (int i = 0; i < 2; ++i) joins.ask_again(joins.next(), joins.node.now);
    joins.all.on_echo(host(2), true);
    joins.all.on_deadline(joins.node.now);
    CHECK(joins.next().to == host(3));
    CHECK_FALSE(joins.next_attempt());
}

TEST_CASE("only a check of the seeds leaves out the addresses of members") {
    const JoinKind kind = GENERATE(JoinKind::requested, JoinKind::alone, JoinKind::seed_rejoin);
    Bench joins;
    joins.node.receive(joins.node.accept(host(2)).value(), test::numbered_table({1}));
    const JoinId id = joins.all.start({.kind = kind, .seeds = {"seeds.test"}});
    CHECK_FALSE(joins.next_attempt());  // too early to leave out members
    joins.all.on_resolved(id, 0, "", std::vector{host(2)});
    CHECK(joins.next_attempt().has_value() == (kind != JoinKind::seed_rejoin));
}

TEST_CASE("a check of the seeds may reach its deadline with a member's address and an open lookup") {
    Bench joins;
    joins.node.receive(joins.node.accept(host(2)).value(), test::numbered_table({1}));
    const JoinId id = joins.all.start(
        {.kind = JoinKind::seed_rejoin, .seeds = {"member", "slow"}, .deadline = joins.node.now});
    joins.all.on_resolved(id, 0, "", std::vector{host(2)});
    CHECK(joins.all.on_deadline(joins.node.now) == std::vector{id});
    CHECK_FALSE(joins.next_attempt());
    joins.all.finish_complete(joins.node.out);
    CHECK(joins.node.asked<ForgetSeeds>().size() == 1);
}

TEST_CASE("a check of the seeds goes on with a seed that has become a member through it") {
    Bench joins;
    joins.start(JoinKind::seed_rejoin, {host(2)});
    joins.ask_again(joins.next());
    joins.node.receive(joins.node.accept(host(2)).value(), test::numbered_table({1}));
    CHECK(joins.next().to == host(2));
}

TEST_CASE("a check of the seeds ends with a look that lists us") {
    const bool lists_us = GENERATE(false, true);
    Bench joins;
    joins.script.swim.reconnector().seeds().add(host(2));
    joins.script.swim.reconnector().seeds().on_member_gone(host(2));
    joins.start(JoinKind::seed_rejoin, {host(2)});
    joins.on_look(joins.next(), {}, lists_us);
    CHECK(joins.policy.was_rejoin_futile() == lists_us);
    CHECK(joins.next_attempt().has_value() != lists_us);
}

TEST_CASE("a seed counts as open only while a join in the background tries it") {
    Bench joins;
    const core::MemberTable& members = joins.node.endpoint.members();
    joins.start(JoinKind::alone, {host(2)});
    CHECK(joins.all.ready_facts(members).open_seed == OpenSeed::any);
    joins.on_failure(joins.next(), Errc::timed_out);
    joins.start(JoinKind::requested, {host(3)});
    CHECK(joins.all.ready_facts(members).open_seed == OpenSeed::none);
}

}  // namespace memberlist::endpoint::joins_test
