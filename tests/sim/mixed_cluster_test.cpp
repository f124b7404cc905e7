// What C++ members do for a cluster whose other half behaves like Go, and what that costs.
#include <algorithm>

#include "sim/experiments/false_deaths.hpp"
#include "support/catch.hpp"

using namespace memberlist;
using namespace memberlist::sim;

namespace {

FalseDeathFigures figures_of(std::string_view kind, std::string_view fault, std::size_t nodes,
                             std::uint64_t seeds) {
    const auto kinds = main_cluster_kinds();
    const auto faults = disturbances();
    const ClusterKind& cluster = *std::ranges::find(kinds, kind, &ClusterKind::name);
    const Disturbance& disturbance = *std::ranges::find(faults, fault, &Disturbance::name);
    FalseDeathFigures sum;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed)
        sum.add(count_false_deaths(cluster, disturbance, nodes, seed));
    return sum;
}

}  // namespace

TEST_CASE("a cluster that is half ours has at most a fifth of Go's false deaths", "[sim][large]") {
    const char* const loss = GENERATE("loss-25", "loss-40");
    const FalseDeathFigures go = figures_of("Go", loss, 6, 150);
    const FalseDeathFigures mixed = figures_of("half of each", loss, 6, 150);
    CHECK(go.verdicts >= 50);
    CHECK(5 * mixed.deaths <= go.deaths);
    CHECK(5 * mixed.verdicts <= go.verdicts);
}

TEST_CASE("a crash causes about five looks at the suspect in a cluster of any size", "[sim][large]") {
    const std::size_t nodes = GENERATE(8U, 128U);
    const FalseDeathFigures figures = figures_of("C++", "loss-0", nodes, 512 / nodes);
    const std::size_t crashes = figures.first_detections.size();
    CHECK(figures.looks >= 3 * crashes);
    CHECK(figures.looks <= 6 * crashes);
}
