// Processes that are slow to send or to read.
#include "sim/cluster/cluster.hpp"
#include "support/catch.hpp"

using namespace memberlist;
using namespace memberlist::sim;

TEST_CASE("a process whose packets are blocked neither sends nor hears, but its timers run", "[sim]") {
    Cluster cluster{Nodes{3}, Seed{1}};
    cluster.run_until(full_mesh(), within(10s));
    cluster.run_for(30s);  // until no gossip is left
    cluster.world().block_packets(cluster.id("n1"));
    const std::uint64_t probes = cluster.state("n1").counters.probes;
    cluster.run_for(3s);
    CHECK(cluster.state("n1").counters.probes >= probes + 2);
    CHECK(cluster.state("n1").members.count(NodeState::suspect) > 0);
    CHECK(cluster.everybody_else_sees("n1", NodeState::suspect));
    cluster.world().resume(cluster.id("n1"));
    CHECK(cluster.reaches(full_mesh(), within(10s)));
}

TEST_CASE("a process that needs time for each packet reads them one after the other", "[sim]") {
    Cluster cluster{Nodes{2}, Seed{1}};
    cluster.run_until(full_mesh(), within(10s));
    cluster.world().set_read_time(cluster.id("n1"), 100ms);
    for (int i = 0; i < 5; ++i) static_cast<void>(cluster.send_best_effort("n0", "n1", "hello"));
    cluster.run_for(250ms);
    const std::size_t read = cluster.events("n1").count<UserMessage>();
    CHECK(read >= 1);
    CHECK(read <= 3);
    cluster.run_for(1s);
    CHECK(cluster.events("n1").count<UserMessage>() == 5);
}
