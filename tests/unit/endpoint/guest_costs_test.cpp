// What we do beyond Go costs a peer about the same, however many of our nodes there are.
#include "sim/cluster/cluster.hpp"
#include "support/catch.hpp"

using namespace memberlist;
using namespace memberlist::sim;

namespace {

std::uint64_t heal_attempts_in(const Cluster& cluster) {
    std::uint64_t sum = 0;
    for (const std::string& name : cluster.running()) sum += cluster.state(name).counters.heal_attempts;
    return sum;
}

}  // namespace

TEST_CASE("a stranger at a lost member's address is not looked at more often by a larger cluster") {
    const std::string label = GENERATE("", "another label");
    Cluster cluster(Nodes{13}, Seed{1}, {}, Recording::counts_only);
    cluster.run_for(1min);
    cluster.kill("n12");
    cluster.start_at("stranger", cluster.address("n12"),
                     [&](endpoint::EndpointConfig& config, core::Questions&) { config.frame.label = label; });
    cluster.run_for(2h);
    const std::uint64_t before = heal_attempts_in(cluster);
    cluster.run_for(1h);
    // As many as by two nodes, each with a pause of five minutes.
    CHECK(heal_attempts_in(cluster) - before >= 12);
    CHECK(heal_attempts_in(cluster) - before <= 30);
}
