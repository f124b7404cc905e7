// Partition healing in clusters: whom it brings back, and whom it leaves alone.
#include "core/state/timing_profiles.hpp"
#include "sim/cluster/cluster.hpp"
#include "support/catch.hpp"

using namespace memberlist;
using namespace memberlist::sim;

namespace {

Cluster::Customize named(const std::string& name) {
    return [name](endpoint::EndpointConfig& config, core::Questions&) { config.local.name = name; };
}

std::uint64_t looks(const Cluster& cluster) {
    std::uint64_t sum = 0;
    for (const std::string& name : cluster.running()) sum += cluster.state(name).counters.heal_attempts;
    return sum;
}

std::uint64_t misdirected_pings(const Cluster& cluster) {
    std::uint64_t sum = 0;
    for (const std::string& name : cluster.running()) sum += cluster.state(name).drops[Errc::unknown_node];
    return sum;
}

}  // namespace

// Two clusters without labels, "a" and "b", whose nodes have the same names. The address of a's
// dead web-2 passes to b's web-2.
TEST_CASE("a node of another cluster is not adopted, even with a lost member's name and address") {
    Cluster cluster;
    for (const std::string side : {"a", "b"}) {
        cluster.start(side + "0", named("web-0"));
        cluster.start(side + "1", named("web-1"));
        cluster.join(side + "1", {side + "0"});
    }
    cluster.start("a2", named("web-2"));
    cluster.join("a2", {"a0"});
    cluster.run_for(30s);
    REQUIRE(cluster.live_count("a0") == 3);
    cluster.kill("a2");
    cluster.run_for(2min);
    REQUIRE(cluster.live_count("a0") == 2);

    cluster.start_at("b2", cluster.address("a2"), named("web-2"));
    cluster.join("b2", {"b0"});
    cluster.run_for(10min);
    CHECK(looks(cluster) > 10);
    for (const char* name : {"a0", "a1"}) CHECK(cluster.live_count(name) == 2);
    for (const char* name : {"b0", "b1", "b2"}) CHECK(cluster.live_count(name) == 3);

    cluster.start("a2 elsewhere", named("web-2"));
    const OpId join = cluster.join("a2 elsewhere", {"a0"});
    cluster.run_for(1min);
    REQUIRE(cluster.result("a2 elsewhere", join) != nullptr);
    CHECK(cluster.result("a2 elsewhere", join)->join.joined == 1);
    for (const char* name : {"a0", "a1", "a2 elsewhere"}) CHECK(cluster.live_count(name) == 3);
    for (const char* name : {"b0", "b1", "b2"}) CHECK(cluster.live_count(name) == 3);
}

TEST_CASE("after a rolling restart under new names, nobody looks for the former names") {
    Cluster cluster;
    cluster.start_many(6);
    cluster.join_all();
    cluster.run_for(30s);
    for (int i = 0; i < 6; ++i) {
        const std::string former = "n" + std::to_string(i);
        const std::string name = "new" + std::to_string(i);
        cluster.kill(former);
        cluster.start_at(name, cluster.address(former));
        cluster.join(name, {i < 5 ? "n5" : "new0"});
        cluster.run_for(10s);
    }
    cluster.run_for(1min);
    REQUIRE(cluster.everybody_sees(6));
    const std::uint64_t before = misdirected_pings(cluster);
    cluster.run_for(30min);
    CHECK(misdirected_pings(cluster) == before);
    CHECK(looks(cluster) == 0);
    for (const std::string& name : cluster.running()) CHECK(cluster.state(name).lost.answered() == 0);
}

TEST_CASE("a member that was restarted while it was lost is found again, although it knows nobody") {
    Cluster cluster;
    cluster.start_many(3);
    cluster.join_all();
    cluster.run_for(30s);
    cluster.kill("n2");
    cluster.run_for(10min);
    cluster.restart("n2");
    CHECK(cluster.run_until([&] { return cluster.everybody_sees(3); }, 1min));
}

// --- partitions right after a join ---------------------------------------------------------------

namespace {

void like_go(endpoint::EndpointConfig& config, core::Questions&) { core::drop_extensions(config.swim); }

void join_and_wait(Cluster& cluster, const std::string& name, const std::string& seed) {
    const OpId join = cluster.join(name, {seed});
    REQUIRE(cluster.run_until([&] { return cluster.result(name, join) != nullptr; }, 1s));
}

bool heals_after_partition(Cluster& cluster, const std::vector<std::string>& side) {
    const std::size_t nodes = cluster.running().size();
    cluster.partition(side);
    cluster.run_for(5min);
    REQUIRE(cluster.live_count(side.front()) == side.size());
    cluster.heal();
    return cluster.run_until([&] { return cluster.everybody_sees(nodes); }, 5min);
}

}  // namespace

TEST_CASE("a partition heals that begins a round trip after a Go node has joined us") {
    Cluster cluster;
    cluster.start("cpp");
    cluster.start("go", like_go);
    join_and_wait(cluster, "go", "cpp");
    cluster.run_for(2ms);
    CHECK(heals_after_partition(cluster, {"go"}));
}

TEST_CASE("a partition heals that begins after the first probes and separates no C++ node from its seed") {
    Cluster cluster(GENERATE(1U, 2U, 3U));
    cluster.start("go-1", like_go);
    cluster.start("go-2", like_go);
    cluster.start("cpp-1");
    cluster.start("cpp-2");
    join_and_wait(cluster, "cpp-1", "go-1");
    join_and_wait(cluster, "go-2", "go-1");
    join_and_wait(cluster, "cpp-2", "go-2");
    cluster.run_for(4s);
    CHECK(heals_after_partition(cluster, {"go-2", "cpp-2"}));
}

TEST_CASE("with local timing, a burst of joins nearly always reaches every member", "[long]") {
    const auto local_timing = [](endpoint::EndpointConfig& config, core::Questions&) {
        core::use_local_timing(config.swim);
    };
    int incomplete = 0;
    for (std::uint64_t seed = 1; seed <= 500; ++seed) {
        Cluster cluster(seed);
        Rng gaps(seed);
        const std::string first = std::to_string(seed) + "n";  // other names make another ring
        cluster.start(first, local_timing);
        cluster.run_for(1s);
        for (int i = 1; i < 6; ++i) {
            cluster.run_for(gaps.below(Duration(60ms)));
            cluster.start(first + std::to_string(i), local_timing);
            cluster.join(first + std::to_string(i), {first});
        }
        if (!cluster.run_until([&] { return cluster.everybody_sees(6); }, 6s)) ++incomplete;
    }
    CHECK(incomplete <= 4);
}

TEST_CASE("gossip about a burst of joins reaches every member") {
    int incomplete = 0;
    for (std::uint64_t seed = 1; seed <= 150; ++seed) {
        Cluster cluster(seed);
        cluster.start_many(8);
        cluster.run_for(1s);
        for (int i = 1; i < 8; ++i) {
            cluster.join("n" + std::to_string(i), {"n0"});
            cluster.run_for(5ms);
        }
        if (!cluster.run_until([&] { return cluster.everybody_sees(8); }, 4s)) ++incomplete;
    }
    CHECK(incomplete == 0);
}
