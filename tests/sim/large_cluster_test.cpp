// The cluster that the runs of docs/internals/benchmarks.md disturb.
#include "sim/experiments/large_cluster.hpp"

#include <set>

#include "sim/experiments/runs.hpp"
#include "support/catch.hpp"

using namespace memberlist;
using namespace memberlist::sim;
using namespace std::chrono_literals;

TEST_CASE("a run picks different nodes, and no seeds if there are others", "[sim][scale]") {
    scale::LargeCluster cluster([] {});
    cluster.start_converged(40);
    for (const std::size_t count : {1U, 7U, 24U, 30U, 100U}) {
        const auto names = cluster.some(count);
        const std::set<std::string> different(names.begin(), names.end());
        CHECK(different.size() == std::min<std::size_t>(count, 24));
        for (int seed = 0; seed < 16; ++seed) CHECK_FALSE(different.contains("n" + std::to_string(seed)));
    }
}

TEST_CASE("a node that declares a running member dead is counted, and one that is right is not",
          "[sim][scale]") {
    scale::LargeCluster cluster([] {});
    cluster.start_converged(20);
    cluster.cluster().kill("n3");
    CHECK(cluster.settles_within(1min));
    CHECK(cluster.false_deaths() == 0);
    cluster.cluster().cut_off("n5", true);
    cluster.run_for(1min);
    CHECK_FALSE(cluster.has_settled());
    CHECK(cluster.false_deaths() >= 18);
}

TEST_CASE("only the accuser and what divides or stops a cluster may cause false deaths", "[sim][scale]") {
    const auto allowed = [](const char* run, std::size_t nodes) {
        return scale::find_run(run)->false_deaths_max(nodes);
    };
    for (const char* run : {"quiet", "churn", "crashes", "replace", "keys"}) CHECK(allowed(run, 300) == 0);
    for (const char* run : {"split", "restart"}) CHECK(allowed(run, 300) == scale::any_number);
    // A refutation is passed on 12 times in a cluster of 300, and 16 times in one of 1,000.
    CHECK(allowed("accuser", 300) == 4);
    CHECK(allowed("accuser", 1'000) == 1);
}

TEST_CASE("a large cluster with lean settings heals, although it cannot remember all lost members",
          "[sim][scale][large]") {
    scale::LargeCluster cluster([] {}, scale::Settings::lean);
    cluster.start_converged(300);
    const core::NodeContext& node = cluster.cluster().state("n0");
    const auto check_lost = [&] {
        CHECK(node.members.live_count() == 150);
        CHECK(node.lost.size() == 128);
    };
    CHECK(carry_out(*scale::find_run("split"), cluster, check_lost).is_met);
}
