// Which earlier events a node reports after a join or a restart.
#include "serf/core/replay_window.hpp"
#include "unit/serf/serf_cluster.hpp"
#include "unit/serf/snapshot_folder.hpp"

namespace memberlist::serf::past_events_test {

using Events = std::vector<std::string>;

void send_job(Network& network, TestNode& from, const std::string& job) {
    REQUIRE(from.serf.user_event("job", as_bytes(job)));
    network.run_for(1min);
}

TEST_CASE("a plain join of a node with a snapshot reports the events that it has missed") {
    const SnapshotFolder folder;
    Network network;
    auto nodes = cluster(network, 2);
    send_job(network, nodes[0], "before");
    Config config = named("worker");
    config.snapshot = folder.path();
    TestNode worker = create(network, config);
    REQUIRE(worker.serf.join({"n0"}));
    send_job(network, nodes[0], "seen");
    CHECK(worker.notes->events == Events{"job seen"});
    worker.serf.shutdown();
    send_job(network, nodes[0], "missed");

    worker = create(network, config);
    const Replay replay = GENERATE(Replay::missed, Replay::none, Replay::all);
    REQUIRE(
        (replay == Replay::missed ? worker.serf.join({"n0"}) : worker.serf.join({"n0"}, no_timeout, replay)));
    network.run_for(1min);
    CHECK(worker.notes->events == (replay == Replay::none ? Events{} : Events{"job missed"}));
}

TEST_CASE("a node that has resumed long ago gets no old events of another cluster") {
    ReplayWindow window({.has_snapshot = true, .resumes = true});
    const TimePoint start{1h};
    window.begin_join(Replay::missed);
    CHECK_FALSE(window.ignores_old_events(start));
    window.on_joined(start, {});
    CHECK(window.ignores_old_events(start + 1min));
}

TEST_CASE("a plain join that ends a partition reports its events") {
    Network network;
    auto nodes = cluster(network, 3);
    network.partition({"n2"});
    send_job(network, nodes[0], "missed");
    network.run_for(1min);
    network.heal();
    const bool skips = GENERATE(false, true);
    REQUIRE(nodes[2].serf.join({"n0"}, no_timeout, skips ? Replay::none : Replay::missed));
    network.run_for(1min);
    CHECK(nodes[2].notes->events.size() == (skips ? 0U : 1U));
}

TEST_CASE(
    "a node without seeds and snapshot that its cluster finds again runs no old event, unless it asks") {
    Network network;
    auto nodes = cluster(network, 3);
    send_job(network, nodes[1], "old");
    Config config = named("n0");
    config.node.advertise = nodes[0].serf.local_member().address;
    nodes[0].serf.shutdown();
    network.run_for(GENERATE(1s, 60s));
    const int asks = GENERATE(0, 1, 2);
    config.replays_events = asks == 1;
    TestNode again = create(network, config);
    network.run_for(5min);
    if (asks == 2) REQUIRE(again.serf.join({"n1"}, no_timeout, Replay::all));
    send_job(network, nodes[1], "new");
    CHECK(again.notes->events == (asks == 0 ? Events{"job new"} : Events{"job old", "job new"}));
}

TEST_CASE("a founder loses no event of a member when another one joins it again") {
    Network network;
    auto nodes = cluster(network, 3);
    network.partition({"n0"});
    REQUIRE(nodes[1].serf.user_event("job", as_bytes("live")));
    REQUIRE(network.run_until([&] { return !nodes[2].notes->events.empty(); }, 2s));
    network.heal();
    REQUIRE(nodes[2].serf.join({"n0"}));
    network.run_for(1min);
    CHECK(nodes[0].notes->events == Events{"job live"});
}

TEST_CASE("what the application's own join has skipped stays skipped") {
    Network network;
    auto nodes = cluster(network, 2);
    send_job(network, nodes[0], "old");
    TestNode late = create(network, named("late"));
    REQUIRE(late.serf.join({"n0"}));
    REQUIRE(late.serf.join({"n1"}, no_timeout, Replay::all));
    network.run_for(1min);
    CHECK(late.notes->events.empty());
}

}  // namespace memberlist::serf::past_events_test
