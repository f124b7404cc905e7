// Nodes that leave their cluster.
#include <map>

#include "sim/cluster/cluster.hpp"
#include "support/catch.hpp"

using namespace memberlist;
using namespace memberlist::sim;

TEST_CASE("a node that leaves is seen as left by everybody, and nobody suspects it") {
    Cluster cluster;
    cluster.start_many(5);
    cluster.join_all();
    REQUIRE(cluster.run_until([&] { return cluster.everybody_sees(5); }, 3s));
    const OpId leave = cluster.begin("n2", endpoint::AnnounceLeave{5s});
    CHECK(cluster.run_until([&] { return cluster.result("n2", leave) != nullptr; }, 5s));
    CHECK_FALSE(cluster.result("n2", leave)->error.code);
    cluster.shutdown("n2");
    CHECK(cluster.run_until([&] { return cluster.everybody_else_sees("n2", NodeState::left); }, 2s));
    cluster.run_for(20s);
    for (const char* name : {"n0", "n1", "n3", "n4"}) {
        CHECK(cluster.events_of<NodeSuspected>(name).empty());
        REQUIRE(cluster.events_of<NodeLeft>(name).size() == 1);
        CHECK(cluster.events_of<NodeLeft>(name)[0].graceful);
    }
}

TEST_CASE("a node that exits right after starting to leave is still seen as left") {
    Cluster cluster;
    cluster.start_many(5);
    cluster.join_all();
    REQUIRE(cluster.run_until([&] { return cluster.everybody_sees(5); }, 3s));
    // If all its packets are lost, streams announce the leave once the acks are overdue.
    const bool loses_packets = GENERATE(false, true);
    cluster.lose_packets_of("n2", loses_packets);
    cluster.begin("n2", endpoint::AnnounceLeave{5s});
    cluster.run_for(loses_packets ? 120ms : 0ms);
    cluster.kill("n2");
    CHECK(cluster.run_until([&] { return cluster.everybody_else_sees("n2", NodeState::left); }, 2s));
    cluster.run_for(20s);
    for (const char* name : {"n0", "n1", "n3", "n4"}) CHECK(cluster.events_of<NodeLeft>(name).at(0).graceful);
}

TEST_CASE("a leave does not wait for the unreachable once the others know") {
    Cluster cluster;
    cluster.start_many(4);
    cluster.join_all();
    REQUIRE(cluster.run_until([&] { return cluster.everybody_sees(4); }, 3s));
    cluster.cut_off("n3", true);
    const OpId leave = cluster.begin("n0", endpoint::AnnounceLeave{30s});
    CHECK(cluster.run_until([&] { return cluster.result("n0", leave) != nullptr; }, 3s));
}

TEST_CASE("nodes that leave at the same moment are all done within a second") {
    const std::size_t nodes = GENERATE(2U, 5U);
    Cluster cluster;
    cluster.start_many(nodes);
    cluster.join_all();
    REQUIRE(cluster.run_until([&] { return cluster.everybody_sees(nodes); }, 3s));
    cluster.run_for(5s);
    std::map<std::string, OpId> leaves;
    for (const std::string& name : cluster.running())
        leaves[name] = cluster.begin(name, endpoint::AnnounceLeave{30s});
    cluster.run_for(1s);
    for (const auto& [name, leave] : leaves) {
        CAPTURE(name);
        REQUIRE(cluster.result(name, leave) != nullptr);
        CHECK_FALSE(cluster.result(name, leave)->error.code);
    }
}

TEST_CASE("leaving ends with a timeout when the word does not get out in time") {
    Cluster cluster;
    cluster.start_many(2, [](endpoint::EndpointConfig& config, core::Questions&) {
        config.swim.gossip_interval = 0s;
        config.swim.probe_interval = 1h;
    });
    cluster.join_all();
    cluster.run_for(1s);
    const OpId leave = cluster.begin("n0", endpoint::AnnounceLeave{2s});
    cluster.run_for(2s - 1ms);
    CHECK(cluster.result("n0", leave) == nullptr);
    cluster.run_for(1ms);
    REQUIRE(cluster.result("n0", leave) != nullptr);
    CHECK(cluster.result("n0", leave)->error.code == Errc::timed_out);
}

TEST_CASE("the longest possible timeout never expires") {
    Cluster cluster;
    cluster.start_many(3);
    cluster.join_all();
    cluster.run_for(1s);
    const OpId update = cluster.begin("n0", endpoint::UpdateMetadata{Duration::max()});
    const OpId leave = cluster.begin("n1", endpoint::AnnounceLeave{Duration::max()});
    cluster.run_for(1ms);
    CHECK(cluster.result("n0", update) == nullptr);
    CHECK(cluster.result("n1", leave) == nullptr);
}

TEST_CASE("a node that has left joins again in the same process") {
    Cluster cluster;
    cluster.start_many(4);
    cluster.join_all();
    REQUIRE(cluster.run_until([&] { return cluster.everybody_sees(4); }, 3s));
    cluster.begin("n2", endpoint::AnnounceLeave{5s});
    REQUIRE(cluster.run_until([&] { return cluster.everybody_else_sees("n2", NodeState::left); }, 5s));
    cluster.run_for(5s);
    const OpId join = cluster.join("n2", {"n0"});
    CHECK(cluster.run_until([&] { return cluster.everybody_sees(4); }, 3s));
    REQUIRE(cluster.run_until([&] { return cluster.result("n2", join) != nullptr; }, 20ms));
    CHECK(cluster.result("n2", join)->join.joined == 1);
    cluster.run_for(60s);
    CHECK(cluster.everybody_sees(4));
}

TEST_CASE("a second leave does not fail because the first has run out of time") {
    Cluster cluster;
    cluster.start_many(4);
    cluster.join_all();
    REQUIRE(cluster.run_until([&] { return cluster.everybody_sees(4); }, 3s));
    cluster.cut_off("n0", true);
    const OpId first = cluster.begin("n0", endpoint::AnnounceLeave{100ms});
    const OpId second = cluster.begin("n0", endpoint::AnnounceLeave{30s});
    cluster.run_for(200ms);
    REQUIRE(cluster.result("n0", first) != nullptr);
    CHECK(cluster.result("n0", first)->error.code == Errc::timed_out);
    REQUIRE(cluster.result("n0", second) != nullptr);
    CHECK_FALSE(cluster.result("n0", second)->error.code);
}

// --- where a firewall drops TCP ------------------------------------------------------------------

namespace {

void start_then_drop_streams(Cluster& cluster, std::size_t nodes) {
    cluster.start_many(nodes);
    cluster.join_all();
    REQUIRE(cluster.run_until([&] { return cluster.everybody_sees(nodes); }, 3s));
    cluster.run_for(5s);
    cluster.network().profile().dial_hangs_ppm = 1'000'000;
}

// Runs `operation` on n0 and returns how long it took to succeed.
Duration time_to_succeed(Cluster& cluster, endpoint::Operation operation) {
    const TimePoint start = cluster.now();
    const OpId id = cluster.begin("n0", std::move(operation));
    REQUIRE(cluster.run_until([&] { return cluster.result("n0", id) != nullptr; }, 1min));
    CHECK_FALSE(cluster.result("n0", id)->error.code);
    return cluster.now() - start;
}

}  // namespace

TEST_CASE("a leave takes no longer than its gossip where dials hang") {
    Cluster cluster;
    start_then_drop_streams(cluster, GENERATE(2U, 6U, 40U));
    CHECK(time_to_succeed(cluster, endpoint::AnnounceLeave{5s}) < 1s);
    cluster.shutdown("n0");
    CHECK(cluster.run_until([&] { return cluster.everybody_else_sees("n0", NodeState::left); }, 2s));
}

TEST_CASE("an update and a ping wait for no stream") {
    Cluster cluster;
    start_then_drop_streams(cluster, 6);
    CHECK(time_to_succeed(cluster, endpoint::UpdateMetadata{5s}) < 1s);
    endpoint::Ping ping;
    ping.to = cluster.node("n1");
    CHECK(time_to_succeed(cluster, ping) == 2 * Cluster::latency);
}

TEST_CASE("a leave whose gossip was lost goes on until a member has it") {
    Cluster cluster;
    start_then_drop_streams(cluster, 4);
    cluster.lose_packets_of("n0", true);
    cluster.at(cluster.now() + 2s, [&] { cluster.lose_packets_of("n0", false); });
    const Duration taken = time_to_succeed(cluster, endpoint::AnnounceLeave{5s});
    CHECK(taken > 2s);
    CHECK(taken < 2500ms);
    cluster.kill("n0");
    CHECK(cluster.run_until([&] { return cluster.everybody_else_sees("n0", NodeState::left); }, 1s));
}

TEST_CASE("a leave waits for a slow stream if its packets are lost") {
    Cluster cluster;
    start_then_drop_streams(cluster, 4);
    cluster.network().profile() = {.delay = 700ms};
    cluster.lose_packets_of("n0", true);
    CHECK(time_to_succeed(cluster, endpoint::AnnounceLeave{5s}) > 2s);
    cluster.kill("n0");
    CHECK(cluster.run_until([&] { return cluster.everybody_else_sees("n0", NodeState::left); }, 2s));
}

TEST_CASE("a leave that was gossiped succeeds at its timeout even if nobody has confirmed it") {
    Cluster cluster;
    start_then_drop_streams(cluster, 4);
    cluster.block_inbound("n0", true);
    CHECK(time_to_succeed(cluster, endpoint::AnnounceLeave{3s}) == 3s);
}
