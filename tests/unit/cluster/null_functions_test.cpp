// A null function at a public entry is ignored or refused, and never called.
#include "memberlist/testing.hpp"
#include "support/catch.hpp"

namespace memberlist::test::null_functions_test {

using namespace std::chrono_literals;

template <class... Values>
using Empty = std::function<void(std::error_code, Values...)>;

Memberlist start(testing::Network& network, const std::string& name) {
    Config config = Config::lan();
    config.name = name;
    config.log = nullptr;
    config.on_message["null"] = nullptr;
    config.on_request["null"] = nullptr;
    return network.create(config).value();
}

TEST_CASE("operations run to their end with a null completion") {
    testing::Network network;
    Memberlist a = start(network, "a");
    const Memberlist b = start(network, "b");
    a.start_join({"b"}, no_timeout, Empty<JoinSummary>());
    a.start_wait_until_ready(1s, Empty<>());
    network.run_for(1s);
    a.start_rejoin(1s, Empty<JoinSummary>());
    a.start_ping(b.local_node(), 1s, {}, Empty<Duration>());
    a.start_set_metadata(to_bytes("new"), 1s, Empty<>());
    a.start_update_metadata(1s, Empty<>());
    a.start_remove_failed_node("nobody", Empty<>());
    a.start_send_reliable(b.local_node(), to_bytes("x"), 1s, Empty<>());
    a.start_send("b", "null", as_bytes("x"), SendMode::automatic, 1s, Empty<>());
    a.start_request("b", "null", "x", 1s, SendMode::automatic, Empty<Bytes>());
    a.start_request_owner("key", "null", "x", 1s, nullptr, Empty<Bytes>());
    a.start_timer(1s, Empty<>());
    a.defer(Empty<>());
    a.table("t").start_sync(1s, Empty<>());
    EventStream events = a.events();
    events.start_next(Empty<EventRecord>());
    network.run_for(10s);
    CHECK(b.snapshot().find("a").value().meta == to_bytes("new"));
    a.start_leave(5s, Empty<>());
    network.run_for(10s);
    CHECK(b.member_count() == 1);
}

TEST_CASE("a null watcher of a table is never called, and holds up no sync") {
    testing::Network network;
    Memberlist node = start(network, "a");
    Table table = node.table("t");
    const TableWatch all = table.watch(nullptr);
    const TableWatch one = table.watch("key", nullptr);
    REQUIRE(table.set("key", "value"));
    CHECK(table.sync(10s));
}

TEST_CASE("block_on() without a function, and a request without a caller, fail with an error") {
    testing::Network network;
    CHECK(start(network, "a").block_on(nullptr).error().code == Errc::invalid_argument);
    CHECK(TopicRequest{}.reply("x").error().code == Errc::invalid_argument);
    CHECK(TopicRequest{}.fail("x").error().code == Errc::invalid_argument);
}

}  // namespace memberlist::test::null_functions_test
