// Our user events wait until gossip can carry them.
#include "serf/rpc/waiting_events.hpp"
#include "unit/serf/core_fixture.hpp"
#include "unit/serf/serf_cluster.hpp"

namespace memberlist::serf::event_outbox_test {

void send_jobs(TestNode& from, std::size_t count, std::size_t padding = 0) {
    for (std::size_t i = 0; i < count; ++i)
        REQUIRE(from.serf.user_event(from.serf.local_member().name,
                                     as_bytes(std::to_string(i) + std::string(padding, ' '))));
}

TEST_CASE("a burst of events reaches all members, also if they are large or have several senders") {
    Network network;
    auto nodes = cluster(network, 5);
    SECTION("one sender") { send_jobs(nodes[1], 1'500); }
    SECTION("large events") { send_jobs(nodes[1], 1'500, 400); }
    SECTION("five senders") {
        for (TestNode& node : nodes) send_jobs(node, 300);
    }
    network.run_for(5min);
    // Gossip misses a member now and then, and a push/pull repairs only the latest 512.
    for (const TestNode& node : nodes) CHECK(node.notes->events.size() >= 1'470);
    CHECK(nodes[1].serf.stats().queued_events == 0);
}

TEST_CASE("a full outbox refuses an event, and keeps the others in order") {
    CoreConfig config;
    config.has_seeds = true;
    Fixture f(config);
    for (std::size_t i = 0; i < 16'384; ++i) REQUIRE(f.core->send_event(f.now, std::to_string(i), {}, false));
    CHECK(f.core->send_event(f.now, "more", {}, false).error().code == Errc::limit_exceeded);
    CHECK(f.core->stats().queued_events == 16'384);
    CHECK(f.told().empty());
    f.core->on_contact(f.now, Contact::failed);
    const Names told = f.told();
    REQUIRE(told.size() == 16'384);
    CHECK(told.back() == "user 16383 ");
}

TEST_CASE("a flood of others' events slows ours down, but does not stop them") {
    Fixture f;
    f.join("a");
    for (LamportTime time = 1; time <= 400; ++time)
        f.receive(MessageType::user_event, UserEventMessage{.time = time, .name = "theirs", .payload = {}});
    f.told();
    for (const char* name : {"first", "second"}) REQUIRE(f.core->send_event(f.now, name, {}, false));
    CHECK(f.told() == Names{"user first "});
    f.pass(200ms);
    f.gossip();
    CHECK(f.told() == Names{"user second "});
}

TEST_CASE("the events that wait are reported to their sender once its last peer is gone") {
    Fixture f;
    f.join("a");
    for (int i = 0; i < 300; ++i) REQUIRE(f.core->send_event(f.now, std::to_string(i), {}, false));
    const std::size_t unsent = f.core->unsent_events();
    REQUIRE(unsent > 0);
    f.told();
    f.lose("a");
    const Names told = f.told();
    CHECK(told.size() == 1 + unsent);
    CHECK(told.back() == "user 299 ");
    CHECK(f.core->unsent_events() == unsent);  // in case "a" returns
}

TEST_CASE("events are not coalesced unless the sender asks for it") {
    Network network;
    auto nodes = cluster(network, 2);
    Config config = named("agent");
    config.coalesce_period = 3s;
    config.node.seeds = {"n0"};
    const TestNode agent = create(network, config);
    network.run_for(20s);
    send_jobs(nodes[1], 10);
    network.run_for(10s);
    CHECK(agent.notes->events.size() == 10);
}

TEST_CASE("a leave first sends the events that wait") {
    Network network;
    auto nodes = cluster(network, 3);
    send_jobs(nodes[0], 400, GENERATE(0U, 400U));
    CHECK(nodes[0].serf.leave());
    nodes[0].serf.shutdown();
    network.run_for(2min);
    CHECK(nodes[1].notes->events.size() == 400);
}

TEST_CASE("a leave with too many events leaves in time, and fails, also when it is repeated") {
    Network network;
    auto nodes = cluster(network, GENERATE(2U, 3U));
    send_jobs(nodes[0], 10'000);
    const TimePoint began = network.now();
    const Error error = nodes[0].serf.leave().error();
    CHECK(network.now() - began < 10s);
    CHECK(error.code == Errc::timed_out);
    CHECK_THAT(error.detail, Catch::Matches("the node has left, but has given up [0-9]{4} user events"));
    CHECK(status_of(nodes[1], "n0") == MemberStatus::left);
    CHECK(nodes[0].serf.stats().queued_events <= 600);
    network.run_for(5s);
    CHECK(nodes[0].serf.leave().error().detail == error.detail);
}

TEST_CASE("a node refuses a join already while its leave sends the events that wait") {
    Network network;
    auto nodes = cluster(network, 2);
    send_jobs(nodes[0], 10'000);
    nodes[0].serf.start_leave({});
    network.run_for(1s);
    REQUIRE(status_of(nodes[1], "n0") == MemberStatus::alive);
    const auto joined = nodes[0].serf.join({"n1"});
    CHECK((!joined && joined.error().code == Errc::shutting_down));
}

TEST_CASE("a node that stops without a leave can hand the events that wait to each of a few members") {
    Network network;
    auto nodes = cluster(network, 6);
    const bool has_silent_member = GENERATE(false, true);
    if (has_silent_member) network.partition({"n1"});
    const std::size_t count = GENERATE(30U, 400U);  // 30 fit into the gossip queue
    send_jobs(nodes[0], count, 400);
    const TimePoint began = network.now();
    CHECK(hand_over_waiting_events(nodes[0].serf));
    CHECK(network.now() - began < (has_silent_member ? 6s : 1s));
    nodes[0].serf.shutdown();
    network.run_for(1s);
    for (const std::size_t i : {0U, 2U, 3U, 4U, 5U}) CHECK(nodes[i].notes->events.size() == count);
    CHECK(status_of(nodes[2], "n0") == MemberStatus::alive);
}

TEST_CASE("a hand-over of events goes to 16 members, and push/pulls bring them to the others") {
    Network network;
    auto nodes = cluster(network, 20);
    const auto complete = [&] {
        return std::ranges::count_if(nodes,
                                     [](const TestNode& node) { return node.notes->events.size() == 100; });
    };
    send_jobs(nodes[0], 100, 400);
    CHECK(hand_over_waiting_events(nodes[0].serf));
    nodes[0].serf.shutdown();
    network.run_for(10ms);
    CHECK(complete() == 1 + 16);
    CHECK(network.run_until([&] { return complete() == 20; }, 5min));
}

TEST_CASE("a node that requires names in addresses can hand its events over") {
    Network network;
    const TestNode heir = create(network, named("heir"));
    Config config = named("sender");
    config.node.require_node_names = true;
    TestNode sender = create(network, config);
    REQUIRE(sender.serf.join({"heir/heir"}));
    send_jobs(sender, 100, 400);
    CHECK(hand_over_waiting_events(sender.serf));
    sender.serf.shutdown();
    network.run_for(1s);
    CHECK(heir.notes->events.size() == 100);
}

TEST_CASE("events that are gossiped but unconfirmed do not limit the hand-over at a stop") {
    Network network;
    auto nodes = cluster(network, 2);
    network.set_quality("n1", "n0", {.loss = 1});
    send_jobs(nodes[0], 100);
    network.run_for(2s);
    send_jobs(nodes[0], 450, 400);
    CHECK(hand_over_waiting_events(nodes[0].serf));
    nodes[0].serf.shutdown();
    network.run_for(1s);
    for (const TestNode& node : nodes) CHECK(node.notes->events.size() == 550);
}

TEST_CASE("a hand-over of events asks nobody if none wait, and fails if nobody takes them") {
    Network network;
    auto nodes = cluster(network, 2);
    send_jobs(nodes[0], 1);
    network.run_for(2s);
    network.partition({"n1"});
    const TimePoint began = network.now();
    CHECK(hand_over_waiting_events(nodes[0].serf));
    CHECK(network.now() == began);
    send_jobs(nodes[0], 400);
    CHECK(hand_over_waiting_events(nodes[0].serf).error().code == Errc::join_failed);
}

TEST_CASE("a shutdown warns of the events that it drops") {
    Names warnings;
    Network network;
    Config config = named("a");
    config.node.seeds = {"10.9.9.9"};
    config.node.log_level = LogLevel::warn;
    config.node.log = [&](const LogRecord& record) { warnings.push_back(render(record)); };
    TestNode node = create(network, config);
    send_jobs(node, 3);
    node.serf.shutdown();
    CHECK(warnings == Names{"the shutdown has dropped 3 user events that were not sent yet"});
}

}  // namespace memberlist::serf::event_outbox_test
