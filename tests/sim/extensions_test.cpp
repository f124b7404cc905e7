// Outcomes that users owe to the extensions of gossip (docs/differences-from-go.md).
#include "core/state/timing_profiles.hpp"
#include "sim/cluster/converged_start.hpp"
#include "support/catch.hpp"

namespace memberlist::sim::extensions_test {
namespace {

void local_timing(endpoint::EndpointConfig& config, core::Questions&) { core::use_local_timing(config.swim); }

// The nodes start and join n0 one after the other, while a fifth of the packets is lost.
void start_under_loss(Cluster& cluster, int nodes, Duration gap) {
    cluster.set_packet_loss(0.2);
    for (int i = 0; i < nodes; ++i) {
        const std::string name = "n" + std::to_string(i);
        cluster.start(name, local_timing);
        if (i > 0) cluster.join(name, {"n0"});
        cluster.run_for(gap);
    }
}

TEST_CASE("a leave does not wait for the backlog of a mass start", "[sim]") {
    const auto long_names = [](endpoint::EndpointConfig& config, core::Questions&) {
        config.local.name += std::string(60, 'x');
    };
    Cluster cluster{Seed{1}, Recording::counts_only};
    cluster.start_many(100, long_names);
    cluster.join_all();
    cluster.run_for(1s);
    const OpId leave = cluster.begin("n1", endpoint::AnnounceLeave{1min});
    CHECK(cluster.run_until([&] { return cluster.result("n1", leave) != nullptr; }, 2s));
}

TEST_CASE("after a split of eight seconds, refutations reach nearly all of 100 members in time", "[sim]") {
    Cluster cluster{Seed{1}, Recording::counts_only};
    start_converged(cluster, 100);
    cluster.run_for(5s);
    for (int i = 0; i < 100; i += 2) cluster.put_on_side("n" + std::to_string(i), 1);
    cluster.run_for(8s);
    cluster.heal();
    cluster.run_for(30s);
    std::size_t false_deaths = 0;
    for (const std::string& name : cluster.running()) false_deaths += cluster.events(name).count<NodeLeft>();
    CHECK(false_deaths < 100);
}

TEST_CASE("a mass start under loss is often complete within five seconds", "[sim][large]") {
    int complete = 0;
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        Cluster cluster{Seed{seed}, Recording::counts_only};
        start_under_loss(cluster, 130, 2ms);
        if (cluster.reaches(everybody_sees_count(130), within(5s))) ++complete;
    }
    CHECK(complete > 8);
}

// With 70 members, regular push/pulls are 45 seconds apart.
TEST_CASE("joins that gossip has lost in a gradual start are known within 35 seconds", "[sim]") {
    Cluster cluster{Seed{1}, Recording::counts_only};
    start_under_loss(cluster, 70, 50ms);
    CHECK(cluster.reaches(everybody_sees_count(70), within(35s)));
}

}  // namespace
}  // namespace memberlist::sim::extensions_test
