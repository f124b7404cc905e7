// The look at a suspect's own record, between whole nodes.
#include "sim/cluster/cluster.hpp"
#include "support/catch.hpp"

using namespace memberlist;
using namespace memberlist::sim;

namespace {

void like_go(endpoint::EndpointConfig& config, core::Questions&) { core::drop_extensions(config.swim); }

}  // namespace

TEST_CASE("a Go node whose only refutation was lost is not declared dead") {
    const bool looks = GENERATE(true, false);
    Cluster cluster;
    cluster.start("judge", [&](endpoint::EndpointConfig& config, core::Questions&) {
        config.swim.looks_at_suspects = looks;
    });
    cluster.start("go", like_go);
    cluster.join("judge", {"go"});
    cluster.run_for(5s);

    // It hears the suspicion and refutes it, but all its packets are lost.
    cluster.block_link("go", "judge", true);
    REQUIRE(cluster.run_until([&] { return cluster.state("go").counters.refutations == 1; }, 5s));
    REQUIRE(cluster.run_until([&] { return cluster.state("go").broadcasts.size() == 0; }, 2s));
    cluster.block_link("go", "judge", false);
    cluster.run_for(10s);
    CHECK(cluster.events_of<NodeLeft>("judge").size() == (looks ? 0 : 1));
}

TEST_CASE("a look at a suspect does not merge two clusters if its address has passed to the other") {
    Cluster cluster;
    for (const char* name : {"a0", "a1", "b0"}) cluster.start(name);
    cluster.join("a1", {"a0"});
    cluster.run_for(5s);
    cluster.kill("a1");
    REQUIRE(cluster.run_until([&] { return cluster.sees("a0", "a1") == NodeState::suspect; }, 5s));

    cluster.start_at("b1", cluster.address("a1"));
    cluster.join("b1", {"b0"});
    cluster.run_for(10s);
    CHECK(cluster.state("a0").counters.suspect_looks == 1);
    CHECK(cluster.live_count("a0") == 1);
    CHECK_FALSE(cluster.knows("b1", "a0"));
}
