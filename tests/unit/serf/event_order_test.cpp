// The order in which user events and queries reach the application.
#include "support/catch.hpp"
#include "unit/serf/core_fixture.hpp"
#include "unit/serf/serf_cluster.hpp"

namespace memberlist::serf {

namespace {

void receive_event(Fixture& f, LamportTime time, std::string_view name, std::string_view payload,
                   bool coalesce = false) {
    f.receive(
        MessageType::user_event,
        UserEventMessage{.time = time, .name = name, .payload = as_bytes(payload), .coalesce = coalesce});
}

CoreConfig coalescing_core() {
    CoreConfig config;
    config.coalesce_period = 3s;
    config.quiescent_period = 1s;
    return config;
}

void settle(Fixture& f) {
    f.pass(5s);
    f.told();
}

}  // namespace

TEST_CASE("events that are sent back to back reach another member in that order") {
    Network network;
    auto nodes = cluster(network, 2);
    Names sent;
    for (int turn = 0; turn < 5; ++turn) {
        // Gossip puts long messages before short ones, and new ones before old ones.
        for (const char* const position : {"on", "off", "up", "dimmed"}) {
            const std::string payload = position + std::to_string(turn);
            REQUIRE(nodes[0].serf.user_event("switch", as_bytes(payload), false));
            sent.push_back("switch " + payload);
        }
        network.run_for(2s);
    }
    CHECK(nodes[1].notes->events == sent);
}

TEST_CASE("the events of a packet are reported before its queries, and each kind by its times") {
    Fixture f;
    const Bytes address{10, 0, 0, 1};
    const auto receive_query = [&](LamportTime time, std::string_view name) {
        QueryMessage query;
        query.time = time;
        query.address = BytesView(address);
        query.name = name;
        f.receive(MessageType::query, query);
    };
    receive_query(9, "second");
    receive_query(8, "first");
    receive_event(f, 3, "e", "c");
    f.join("a");
    receive_event(f, 1, "e", "a");
    receive_event(f, 2, "e", "b");
    CHECK(f.told() ==
          Names{"user e a", "user e b", "user e c", "member-join a", "query first", "query second"});
}

TEST_CASE("a node reports its own queries and events in the order in which it has sent them") {
    Fixture f;
    REQUIRE(f.core->ask(f.now, "before", {}, {}));
    REQUIRE(f.core->send_event(f.now, "e", as_bytes("a"), false));
    REQUIRE(f.core->ask(f.now, "after", {}, {}));
    CHECK(f.told() == Names{"query before", "user e a", "query after"});
}

TEST_CASE("queries and events are passed on newest first, because Go reads a packet backwards") {
    Fixture f;
    const Bytes address{10, 0, 0, 1};
    const auto query_at = [&](LamportTime time) {
        QueryMessage query;
        query.time = time;
        query.address = BytesView(address);
        query.name = "q";
        return encode_message(MessageType::query, query);
    };
    const auto event_at = [](LamportTime time, std::string_view name) {
        return encode_message(MessageType::user_event,
                              UserEventMessage{.time = time, .name = name, .payload = {}});
    };
    const std::vector packet{query_at(9), query_at(8), event_at(3, "e"), event_at(2, "e"),
                             event_at(1, "longer")};
    for (const Bytes& message : packet) f.core->on_message(f.now, message);
    CHECK(f.core->broadcasts(f.now, 2, 1'400) == packet);
}

TEST_CASE("coalescing keeps a join that an update follows, and invents none") {
    Fixture f(coalescing_core());
    settle(f);
    const auto told_after_update = [&] {
        f.core->on_updated(f.now, Fixture::node("a"));
        f.pass(5s);
        return f.told();
    };
    for (int life = 0; life < 2; ++life) {
        f.join("a");
        CHECK(told_after_update() == Names{"member-join a", "member-update a"});
        CHECK(told_after_update() == Names{"member-update a"});
        f.lose("a");
        settle(f);
    }
    f.join("a");
    settle(f);
    CHECK(told_after_update() == Names{"member-update a"});
}

TEST_CASE("the events of a state are reported by their times, wherever its ring begins") {
    const std::size_t payload_bytes = GENERATE(as<std::size_t>(), 1, 9'000);  // one step, and many
    Fixture theirs;
    for (LamportTime time = 300; time < 700; ++time)
        receive_event(theirs, time, std::to_string(time), std::string(payload_bytes, 'x'));
    const Names sent = theirs.told();
    REQUIRE(sent.size() == 400);
    Fixture f;
    f.core->merge_state(f.now, theirs.core->state(), OldEvents::report);
    Names told;
    while (f.core->next_deadline() <= f.now) {
        f.core->on_deadline(f.now);
        for (std::string& event : f.told()) told.push_back(std::move(event));
    }
    CHECK((told == sent));
}

TEST_CASE("coalesced events are reported by their times, not by their names") {
    Fixture f(coalescing_core());
    settle(f);
    Names sent;
    for (LamportTime time = 1; time <= 100; ++time) {  // more than one step reports
        const std::string name = std::to_string(1'000 - time);
        const std::string payload(9'000, 'x');
        receive_event(f, time, name, payload, true);
        sent.push_back("user " + name + ' ' += payload);
    }
    f.now += 1s;
    Names told;
    while (f.core->next_deadline() <= f.now) {
        f.core->on_deadline(f.now);
        for (std::string& event : f.told()) told.push_back(std::move(event));
    }
    CHECK((told == sent));
}

TEST_CASE("an event that is being coalesced is not overtaken by a later one of its name") {
    Fixture f(coalescing_core());
    settle(f);
    receive_event(f, 3, "switch", "on");
    receive_event(f, 2, "switch", "off", true);
    receive_event(f, 1, "other", "waits", true);
    CHECK(f.told() == Names{"user switch off", "user switch on"});
    f.pass(5s);
    CHECK(f.told() == Names{"user other waits"});
}

TEST_CASE("a shutdown reports the events that are being coalesced") {
    Network network;
    Config config = named("us");
    config.coalesce_period = 3s;
    TestNode node = create(network, std::move(config));
    REQUIRE(node.serf.user_event("deploy", as_bytes("v1"), true));
    network.run_for(100ms);
    REQUIRE(node.notes->events.empty());
    node.serf.shutdown();
    network.run_for(1ms);
    CHECK(node.notes->members == Names{"member-join us"});
    CHECK(node.notes->events == Names{"deploy v1"});
}

}  // namespace memberlist::serf
