// What a node with seeds does before it counts as ready.
#include "sim/cluster/cluster.hpp"
#include "support/catch.hpp"
#include "wire/encode.hpp"

namespace memberlist::sim::first_join_test {

TEST_CASE("a node asks its seeds for the members, even if gossip has given it company first") {
    Cluster cluster;
    for (const char* name : {"seed", "other"}) cluster.start(name);
    cluster.join("other", {"seed"});
    cluster.run_for(10s);
    cluster.start("a",
                  [](endpoint::EndpointConfig& config, core::Questions&) { config.seeds = {"10.0.0.1"}; });
    const SocketAddress seed = cluster.address("seed");
    const Bytes versions{1, 5, 2, 0, 0, 0};
    Bytes gossip;
    wire::encode(wire::Alive{.incarnation = 1,
                             .node = "seed",
                             .address = seed.ip.wire_bytes(),
                             .port = seed.port,
                             .meta = {},
                             .versions = BytesView(versions)},
                 gossip);
    cluster.world().step(cluster.world().find(cluster.address("a")),
                         [&](endpoint::Endpoint& node, TimePoint now, endpoint::Actions& out) {
                             node.on_datagram(now, seed, gossip, out);
                         });
    REQUIRE(cluster.live_count("a") == 2);
    const OpId wait = cluster.begin("a", endpoint::WaitUntilReady{});
    CHECK(cluster.result("a", wait) == nullptr);
    cluster.run_for(200ms);
    CHECK(cluster.result("a", wait) != nullptr);
    CHECK(cluster.live_count("a") == 3);
}

TEST_CASE(
    "an address that leads back, as a load balancer's may, is dialed again before the node founds a "
    "cluster") {
    Cluster cluster;
    cluster.start("a", [](endpoint::EndpointConfig& config, core::Questions&) {
        config.local.address = SocketAddress::parse("192.0.2.1:7946").value();
        config.seeds = {"10.0.0.1"};
    });
    const auto& counters =
        cluster.world().process(cluster.world().find(cluster.address("a"))).state().counters;
    const OpId wait = cluster.begin("a", endpoint::WaitUntilReady{});
    cluster.run_for(500ms);
    CHECK(cluster.result("a", wait) != nullptr);
    CHECK(counters.streams_dialed == 12);
    cluster.run_for(1s);
    CHECK(counters.streams_dialed == 13);
}

}  // namespace memberlist::sim::first_join_test
