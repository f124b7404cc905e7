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

// A quarter of the balancer's backends are down, and a tenth of the packets get lost. A join whose
// push reaches such a backend fails, as in Go. No other join may fail.
void check_joins_through_balancer(std::uint32_t members, int joiners) {
    Cluster cluster(Seed{1}, Recording::counts_only);
    cluster.start_many(members);
    // One seed does not serve 1,000 joins at the same instant.
    for (const std::string& name : cluster.running()) {
        if (name != "n0") cluster.join(name, {"n0"});
        cluster.run_for(10ms);
    }
    REQUIRE(cluster.run_until([&] { return cluster.everybody_sees(members); }, 30min));
    cluster.run_for(10s);
    const SocketAddress balancer = SocketAddress::parse("10.9.9.9:7946").value();
    const SocketAddress down = SocketAddress::parse("10.9.9.8:7946").value();
    cluster.add_idle_machine(balancer);
    cluster.add_idle_machine(down);
    std::vector<HostId> backends(members / 3, cluster.world().find(down));
    for (const std::string& name : cluster.running()) backends.push_back(cluster.id(name));
    cluster.world().set_backends(cluster.world().find(balancer), backends);
    cluster.set_packet_loss(0.1);

    std::map<std::string, OpId> joins;
    for (int i = 0; i < joiners; ++i) {
        const std::string name = "joiner" + std::to_string(i);
        cluster.start(name);
        joins[name] = cluster.join(name, {balancer.to_string()});
        cluster.run_for(1s);
    }
    cluster.run_for(10s);
    int pushed = 0;
    for (const auto& [name, join] : joins) {
        if (cluster.live_count(name) == 1) continue;
        ++pushed;
        CHECK(cluster.result(name, join)->join.joined == 1);
    }
    CHECK(pushed > joiners / 2);
}

TEST_CASE("no healthy join fails behind a load balancer with backends that are down") {
    check_joins_through_balancer(12, 30);
}

TEST_CASE("no healthy join of 1,000 members fails behind such a load balancer", "[slow]") {
    check_joins_through_balancer(1'000, 100);
}

}  // namespace memberlist::sim::first_join_test
