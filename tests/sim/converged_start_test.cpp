#include "sim/cluster/converged_start.hpp"

#include "support/catch.hpp"

using namespace memberlist;
using namespace memberlist::sim;

TEST_CASE("a converged cluster lists all nodes from the start, has no gossip, and works", "[sim]") {
    Cluster cluster{Seed{1}};
    start_converged(cluster, 40);
    CHECK(full_mesh().unmet(cluster).empty());
    CHECK(cluster.state("n39").broadcasts.size() == 0);
    cluster.run_for(1min);
    CHECK(full_mesh().unmet(cluster).empty());
    cluster.kill("n7");
    CHECK(cluster.reaches(everybody_sees_count(39), within(60s)));
}
