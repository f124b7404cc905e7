// Bursts of user events in a cluster, and the last events of a node that leaves or stops.
#include "memberlist/delegate.hpp"
#include "serf/running_serf.hpp"
#include "unit/serf/serf_cluster.hpp"

namespace memberlist::serf::event_burst_test {

using Names = std::vector<std::string>;

void send_jobs(TestNode& from, std::size_t count, std::size_t padding = 0) {
    for (std::size_t i = 0; i < count; ++i)
        REQUIRE(from.serf.user_event(from.serf.local_member().name,
                                     as_bytes(std::to_string(i) + std::string(padding, ' '))));
}

// Stops the node as the end of its last handle does, which does not wait on virtual time.
Result<void> stop(TestNode& node) {
    RunningSerf& running = RunningSerf::of(node.serf);
    const auto begin = [&](OpId operation) {
        running.with_core([&](Core& core, TimePoint now) { core.hand_over(now, operation); });
        return Result<void>();
    };
    auto outcome = block_with_timeout(running.node(), [&](Completion<> done) {
        open_operation(running.node(), {}, 7s, begin, std::move(done));
        return no_timeout;
    });
    node.serf.shutdown();
    return outcome;
}

TEST_CASE("a burst reaches all members within a second, and so does the next event") {
    Network network;
    auto nodes = cluster(network, 5);
    send_jobs(nodes[1], 2'000, GENERATE(0U, 400U));
    network.run_for(1s);
    for (const TestNode& node : nodes) CHECK(node.notes->events.size() == 2'000);
    CHECK(nodes[1].serf.stats().queued_events == 0);
    send_jobs(nodes[2], 1, 200);
    network.run_for(1s);
    CHECK(nodes[1].notes->events.size() == 2'001);
}

TEST_CASE("the bursts of several senders reach all members") {
    Network network;
    auto nodes = cluster(network, 5);
    for (TestNode& node : nodes) send_jobs(node, 300);
    network.run_for(5min);
    for (const TestNode& node : nodes) CHECK(node.notes->events.size() == 1'500);
}

TEST_CASE("a silent member holds a burst up only once") {
    Network network;
    auto nodes = cluster(network, 4);
    network.pause("n3", 1min);
    send_jobs(nodes[0], 5'000);
    network.run_for(3s);
    CHECK(nodes[1].notes->events.size() == 5'000);
}

TEST_CASE("sharing is no join, so a member that is joining another skips no event") {
    struct Merges final : AdmissionPolicy {
        std::error_code on_merge(std::span<const Node>) override {
            ++count;
            return {};
        }
        std::size_t count = 0;
    };
    Network network;
    const auto merges = std::make_shared<Merges>();
    Config config = named("receiver");
    config.node.admission = merges;
    TestNode receiver = create(network, config);
    config = named("sender");
    config.node.require_node_names = true;
    TestNode sender = create(network, config);
    REQUIRE(sender.serf.join({"receiver/receiver"}));
    network.run_for(5s);
    const std::size_t before = merges->count;
    receiver.serf.start_join({"10.9.9.9"}, 5s, {}, Replay::none);
    send_jobs(sender, 2'000, 400);
    network.run_for(1s);
    CHECK(receiver.notes->events.size() == 2'000);
    CHECK(merges->count == before);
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
    const std::size_t count = GENERATE(400U, 10'000U);
    send_jobs(nodes[0], count, GENERATE(0U, 400U));
    CHECK(nodes[0].serf.leave());
    nodes[0].serf.shutdown();
    network.run_for(2min);
    CHECK(nodes[1].notes->events.size() == count);
}

TEST_CASE("a leave with too many events leaves in time, and fails, also when it is repeated") {
    Network network;
    auto nodes = cluster(network, GENERATE(2U, 3U));
    network.set_quality({.delay = 150ms});
    send_jobs(nodes[0], 10'000);
    const TimePoint began = network.now();
    const Error error = nodes[0].serf.leave().error();
    CHECK(network.now() - began < 10s);
    CHECK(error.code == Errc::timed_out);
    CHECK_THAT(error.detail, Catch::Matches("the node has left, but has given up [0-9]{4} user events"));
    CHECK(status_of(nodes[1], "n0") == MemberStatus::left);
    network.run_for(5s);
    CHECK(nodes[0].serf.leave().error().detail == error.detail);
}

TEST_CASE("a node refuses a join already while its leave sends the events that wait") {
    Network network;
    auto nodes = cluster(network, 2);
    network.set_quality({.delay = 150ms});
    send_jobs(nodes[0], 10'000);
    nodes[0].serf.start_leave({});
    network.run_for(1s);
    REQUIRE(status_of(nodes[1], "n0") == MemberStatus::alive);
    const auto joined = nodes[0].serf.join({"n1"});
    CHECK((!joined && joined.error().code == Errc::shutting_down));
}

TEST_CASE("a leave is announced soon if nobody takes the events that wait") {
    Network network;
    auto nodes = cluster(network, 3);
    network.partition({"n0"});
    send_jobs(nodes[0], 10'000);
    nodes[0].serf.start_leave({});
    network.run_for(2'100ms);
    CHECK(nodes[0].serf.local_member().status != MemberStatus::alive);
}

TEST_CASE("a node that stops without a leave gives its last events to each of a few members") {
    Network network;
    auto nodes = cluster(network, 6);
    const bool has_silent_member = GENERATE(false, true);
    if (has_silent_member) network.partition({"n1"});
    const std::size_t count = GENERATE(1U, 400U, 2'000U);
    send_jobs(nodes[0], count, 400);
    const TimePoint began = network.now();
    CHECK(stop(nodes[0]));
    CHECK(network.now() - began < (has_silent_member ? 6s : 1s));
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
    CHECK(stop(nodes[0]));
    network.run_for(10ms);
    CHECK(complete() == 1 + 16);
    CHECK(network.run_until([&] { return complete() == 20; }, 5min));
}

TEST_CASE("events that are gossiped but unconfirmed do not limit the hand-over at a stop") {
    Network network;
    auto nodes = cluster(network, 2);
    network.set_quality("n1", "n0", {.loss = 1});
    send_jobs(nodes[0], 100);
    network.run_for(2s);
    send_jobs(nodes[0], 450, 400);
    CHECK(stop(nodes[0]));
    network.run_for(1s);
    for (const TestNode& node : nodes) CHECK(node.notes->events.size() == 550);
}

TEST_CASE("a stop asks nobody if all events are confirmed, and fails if nobody takes them") {
    Network network;
    auto nodes = cluster(network, 2);
    send_jobs(nodes[0], 1);
    network.run_for(2s);
    network.partition({"n1"});
    const TimePoint began = network.now();
    SECTION("confirmed") {
        CHECK(stop(nodes[0]));
        CHECK(network.now() == began);
    }
    SECTION("unconfirmed") {
        send_jobs(nodes[0], 400);
        CHECK(stop(nodes[0]).error().code == Errc::no_response);
    }
}

TEST_CASE("beside a silent member, a burst ends within the time that a destructor waits") {
    Network network;
    auto nodes = cluster(network, 4);
    network.pause("n3", 1min);
    send_jobs(nodes[0], 2'000);
    const TimePoint began = network.now();
    CHECK(stop(nodes[0]));
    CHECK(network.now() - began < destructor_patience);
    CHECK(nodes[1].notes->events.size() == 2'000);
}

TEST_CASE("a node that stops before its first join still gives its event to the cluster") {
    Network network;
    auto nodes = cluster(network, 3);
    Config config = named("job");
    config.node.seeds = {"n0"};
    TestNode job = create(network, config);
    send_jobs(job, 1);
    CHECK(stop(job));
    network.run_for(1s);
    for (const TestNode& node : nodes) CHECK(node.notes->events == Names{"job 0"});
}

TEST_CASE("a shutdown warns of the events that it drops") {
    Names warnings;
    Network network;
    const TestNode seed = create(network, named("seed"));
    Config config = named("a");
    config.node.seeds = {"seed"};
    config.node.log_level = LogLevel::warn;
    config.node.log = [&](const LogRecord& record) { warnings.push_back(render(record)); };
    TestNode node = create(network, config);
    SECTION("before the first join") { send_jobs(node, 3); }
    SECTION("during a round of sharing") {
        network.run_for(5s);
        send_jobs(node, 504 + 3);
        network.run_for(1ms);
    }
    node.serf.shutdown();
    CHECK(warnings == Names{"the shutdown has dropped 3 user events that were not sent yet"});
}

}  // namespace memberlist::serf::event_burst_test
