// When one core reports, answers, relays and ends events and queries.
#include <algorithm>
#include <array>

#include "support/catch.hpp"
#include "unit/serf/core_fixture.hpp"

namespace memberlist::serf::events_and_queries_test {

constexpr std::array<std::uint8_t, 4> asker{10, 0, 0, 1};

QueryMessage query_at(LamportTime time, std::string_view name = "q", BytesView payload = {}) {
    return {.time = time,
            .address = BytesView(asker),
            .port = 9,
            .source = "a",
            .filters = {},
            .name = name,
            .payload = payload};
}

template <class Kind>
std::size_t take_count(Fixture& f) {
    const Outputs outputs = f.core->take_outputs();
    const auto is_wanted = [](const Output& output) { return std::holds_alternative<Kind>(output); };
    return static_cast<std::size_t>(std::count_if(outputs.begin(), outputs.end(), is_wanted));
}

TEST_CASE("Serf ignores an empty user message") {
    Fixture f;
    f.core->on_message(f.now, {});
    CHECK_FALSE(f.core->has_outputs());
    CHECK(f.core->stats().malformed_messages == 0);
}

TEST_CASE("an event that is too large even before encoding is refused in Go's words") {
    Fixture f;
    const auto sent = f.core->send_event(f.now, "e", Bytes(512), false);
    REQUIRE_FALSE(sent);
    CHECK(sent.error().message() == "user event exceeds configured limit of 512 bytes before encoding");
}

TEST_CASE("each coalesced event postpones the report, up to the end of the period") {
    CoreConfig config;
    config.coalesce_period = 3s;
    config.quiescent_period = 1s;
    Fixture f(config);
    f.pass(5s);
    f.told();
    const std::size_t idle_tasks = f.core->context().schedule.size();
    for (const char* const name : {"a", "b", "c", "d"}) {
        f.join(name);
        REQUIRE(f.core->send_event(f.now, name, {}, true));
        f.pass(700ms);
        CHECK(f.told().empty());
        CHECK(f.core->context().schedule.size() == idle_tasks + 2);  // one for each kind
    }
    f.pass(200ms);
    CHECK(f.told().size() == 8);
}

TEST_CASE("a restarted node neither reports nor passes on the queries of its last run") {
    Fixture f;
    f.core =
        std::make_unique<Core>(f.core->context().config, Rng(1), f.matcher, SnapshotClocks{.query_clock = 7});
    f.core->start(f.now);
    f.join("us");
    f.told();
    f.receive(MessageType::query, query_at(7, "old"));
    f.receive(MessageType::query, query_at(8, "new"));
    CHECK(f.told() == Names{"query new"});
    CHECK(f.gossip() == 1);
}

TEST_CASE("a query without a valid address is counted as malformed, and not answered") {
    Fixture f;
    QueryMessage query = query_at(5);
    query.address = BytesView(asker).first(3);
    query.flags = QueryMessage::wants_ack;
    f.receive(MessageType::query, query);
    CHECK_FALSE(f.core->has_outputs());
    CHECK(f.core->stats().malformed_messages == 1);
}

TEST_CASE("answers to Serf's own queries are limited per second, and a ping needs none") {
    Fixture f;
    f.receive(MessageType::query, query_at(1, query_ping));
    for (std::size_t i = 0; i <= CoreLimits::answers_per_second; ++i)
        f.receive(MessageType::query, query_at(2 + i, query_conflict));
    CHECK(f.sent().size() == CoreLimits::answers_per_second);
    CHECK(f.core->stats().excess_messages == 1);
}

TEST_CASE("an answer is relayed only in a cluster that is large enough, and only by the living") {
    Fixture f;
    const auto copies_of_ack = [&](LamportTime time) {
        QueryMessage query = query_at(time);
        query.flags = QueryMessage::wants_ack;
        query.relay_factor = 2;
        f.receive(MessageType::query, query);
        return f.sent().size();
    };
    f.join("a");
    CHECK(copies_of_ack(1) == 1);
    f.join("b");
    CHECK(copies_of_ack(2) == 3);
    f.lose("b");
    CHECK(copies_of_ack(3) == 2);
}

TEST_CASE("collected key changes that were saved with a later one are not saved again") {
    CoreConfig config;
    config.keyring = Keyring::create(Bytes(16, 1)).value();
    config.saves_keys = true;
    Fixture f(config);
    const Bytes key(16, 2);
    const Bytes request = encode_message(MessageType::key_request, KeyRequest{.key = BytesView(key)});
    for (std::size_t i = 0; i <= CoreLimits::key_saves_per_second; ++i)
        f.receive(MessageType::query, query_at(1 + i, query_install_key, request));
    REQUIRE(take_count<SaveKeys>(f) == CoreLimits::key_saves_per_second);
    f.now += 1s;  // the next change comes before the overdue timer
    f.receive(MessageType::query, query_at(100, query_install_key, request));
    f.pass(1s);
    CHECK(take_count<SaveKeys>(f) == 1);
}

TEST_CASE("a canceled query does not end again at its deadline") {
    Fixture f;
    f.core->cancel(f.core->ask(f.now, "q", {}, {}).value().id);
    CHECK(take_count<DeliverReply>(f) == 1);
    f.pass(1min);
    CHECK(take_count<DeliverReply>(f) == 0);
}

TEST_CASE("only one vote about our name is open at a time") {
    Fixture f;
    f.core->on_name_conflict(f.now, Fixture::node("us"));
    f.core->on_name_conflict(f.now, Fixture::node("us"));
    CHECK(f.gossip() == 1);
}

TEST_CASE("a name conflict starts no vote unless it is ours, and we may and can ask") {
    CoreConfig config;
    std::string name = "us";
    SECTION("another name") { name = "a"; }
    SECTION("votes are switched off") { config.resolves_name_conflicts = false; }
    SECTION("the question is too large") { config.query_bytes_max = 64; }
    Fixture f(config);
    f.core->on_name_conflict(f.now, Fixture::node(name));
    CHECK(f.gossip() == 0);
}

}  // namespace memberlist::serf::events_and_queries_test
