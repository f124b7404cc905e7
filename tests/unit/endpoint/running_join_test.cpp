// Which addresses a RunningJoin goes on with, and what SeedPolicy learns from a join.
#include "support/catch.hpp"
#include "support/joins_bench.hpp"

namespace memberlist::endpoint::running_join_test {

namespace {

using test::at;
using State = AddressJoin::State;

// A join of the two addresses of one seed.
struct TwoAddresses {
    explicit TwoAddresses(const JoinOptions& options) : join(options, {"seeds.test"}) {
        join.on_resolved(0, "", {first, second}, [](const SocketAddress&) { return JoinId{}; });
    }
    void start(bool needs_look) {
        join.update(
            join.next_address().value_or(SocketAddress{}),
            [&](AddressJoin& address) { address.on_started(needs_look); }, false);
    }
    State state_of(const SocketAddress& address) const { return join.addresses().at(address).state(); }

    SocketAddress first = at("10.0.0.2:7946");
    SocketAddress second = at("10.0.0.3:7946");
    RunningJoin join;
};

// A join in the background that has dialed the one address of its seed.
struct Dialed : test::JoinsBench {
    explicit Dialed(JoinKind kind, bool needs_look = false) {
        if (needs_look) {
            script.swim.reconnector().seeds().add(seed);
            script.swim.reconnector().seeds().on_member_gone(seed);
        }
        policy.memory().remember("seeds.test");
        id = all.start({.kind = kind, .seeds = {"seeds.test"}, .deadline = script.now});
        all.on_resolved(id, 0, "", std::vector{seed});
        attempt = next_attempt().value_or(JoinAttempt{});
    }

    SocketAddress seed = at("10.0.0.2:7946");
    JoinId id{};
    JoinAttempt attempt;
    Actions out;
};

}  // namespace

TEST_CASE("of two addresses that may lead to two clusters, only the first to pass its look is joined") {
    TwoAddresses two({.parallel_max = 2, .seed_addresses_max = 2});
    two.start(true);
    two.start(true);
    for (const SocketAddress& address : {two.second, two.first})
        two.join.update(
            address, [](AddressJoin& join) { join.on_look({}, false); }, false);
    CHECK(two.state_of(two.second) == State::queued);
    CHECK(two.state_of(two.first) == State::dropped);
}

TEST_CASE("a search for a stranger keeps its other addresses while a reply may have been our own") {
    const bool may_be_ours = GENERATE(false, true);
    TwoAddresses two({.seed_addresses_max = 2, .seeks_stranger = true});
    two.start(false);
    const core::OwnRecord record{.address = {}, .state = NodeState::alive, .is_here = may_be_ours};
    const JoinReply reply{.record = record, .lists_others = true, .may_be_ours = may_be_ours};
    two.join.update(
        two.first, [&](AddressJoin& join) { join.on_reply(reply); }, false);
    two.join.update(
        two.first, [](AddressJoin& join) { join.on_merged({}, {}, {}); }, false);
    CHECK(two.state_of(two.second) == (may_be_ours ? State::queued : State::dropped));
}

TEST_CASE("a host name that counts as joined at the deadline is tried again when the node is alone") {
    Dialed node(JoinKind::alone);
    node.ask_again(node.attempt);
    node.all.report(node.next_attempt().value_or(JoinAttempt{}),
                    [](AddressJoin& join) { join.on_reply({.may_be_balanced = true}); });
    REQUIRE(node.policy.memory().proven_names().empty());
    node.all.on_deadline(node.script.now);
    CHECK(node.policy.memory().proven_names() == std::vector<std::string>{"seeds.test"});
}

TEST_CASE("a rejoin is futile if its seed is in another cluster, but not if the seed is down") {
    const bool is_down = GENERATE(false, true);
    Dialed node(JoinKind::seed_rejoin, true);
    if (is_down) {
        node.on_failure(node.attempt, Errc::timed_out);
    } else {
        node.on_look(node.attempt, Errc::refused_by_policy, false);
    }
    CHECK(node.policy.was_rejoin_futile() == !is_down);
}

TEST_CASE("a node whose only seed is itself founds a cluster, unless its join is canceled") {
    const bool is_canceled = GENERATE(false, true);
    Dialed node(JoinKind::alone);
    node.on_failure(node.attempt, Errc::own_address);
    if (is_canceled) node.all.cancel(node.id, Errc::shutting_down, node.out);
    node.all.finish_complete(node.out);
    CHECK(node.policy.ready_facts().seed_status ==
          (is_canceled ? SeedStatus::unanswered : SeedStatus::founder));
}

TEST_CASE("a node beside a seed that is down founds no cluster through a join within its delay") {
    const bool delays_founding = GENERATE(false, true);
    test::JoinsBench node;
    const JoinId id = node.all.start(
        {.kind = JoinKind::alone, .seeds = {"seeds.test"}, .delays_founding = delays_founding});
    node.all.on_resolved(id, 0, "", std::vector{at("10.0.0.1:7946"), at("10.0.0.2:7946")});
    for (const Errc error : {Errc::own_address, Errc::timed_out})
        node.on_failure(node.next_attempt().value_or(JoinAttempt{}), error);
    Actions out;
    node.all.finish_complete(out);
    CHECK(node.policy.ready_facts().seed_status ==
          (delays_founding ? SeedStatus::unanswered : SeedStatus::founder));
}

}  // namespace memberlist::endpoint::running_join_test
