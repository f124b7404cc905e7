// Two nodes with one name in a cluster.
#include "sim/cluster/cluster.hpp"
#include "support/catch.hpp"

using namespace memberlist;
using namespace memberlist::sim;
using namespace std::chrono_literals;

namespace {

// Three members, and a second "n1" that has tried to join them.
void start_with_impostor(Cluster& cluster) {
    cluster.start_many(3);
    cluster.join_all();
    cluster.run_for(5s);
    cluster.start("impostor",
                  [](endpoint::EndpointConfig& config, core::Questions&) { config.local.name = "n1"; });
    cluster.join("impostor", {"n0"});
    cluster.run_for(60s);
    REQUIRE(cluster.sees("n0", "n1") == NodeState::alive);
}

}  // namespace

TEST_CASE("if a second node with the same name leaves, the first one stays a member", "[endpoint][leave]") {
    Cluster cluster;
    start_with_impostor(cluster);
    cluster.begin("impostor", endpoint::AnnounceLeave{5s});
    cluster.run_for(5s);
    cluster.kill("impostor");
    cluster.run_for(60s);
    for (const char* observer : {"n0", "n2"}) {
        CHECK(cluster.sees(observer, "n1") == NodeState::alive);
        CHECK(cluster.events_of<NodeLeft>(observer).empty());
    }
}

TEST_CASE("the first node of one name leaves as always", "[endpoint][leave]") {
    Cluster cluster;
    start_with_impostor(cluster);
    cluster.begin("n1", endpoint::AnnounceLeave{5s});
    cluster.run_for(5s);
    // The second node may take over the name at once.
    const auto left = cluster.events_of<NodeLeft>("n0");
    REQUIRE(left.size() == 1);
    CHECK(left[0].graceful);
}

TEST_CASE("a node that moved to another address before anybody noticed leaves properly",
          "[endpoint][leave]") {
    Cluster cluster;
    cluster.start_many(3);
    cluster.join_all();
    cluster.run_for(5s);
    cluster.kill("n1");
    cluster.start("moved",
                  [](endpoint::EndpointConfig& config, core::Questions&) { config.local.name = "n1"; });
    cluster.join("moved", {"n0"});
    const auto has_moved = [&] {
        const core::MemberTable& members = cluster.state("n0").members;
        const auto id = members.find("n1");
        return id && members[*id].state == NodeState::alive &&
               members[*id].address() == cluster.address("moved");
    };
    REQUIRE(cluster.run_until(has_moved, 10min));
    cluster.run_for(20s);
    cluster.begin("moved", endpoint::AnnounceLeave{5s});
    cluster.run_for(5s);
    CHECK(cluster.sees("n0", "n1") == NodeState::left);
}
