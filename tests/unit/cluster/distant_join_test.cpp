// What a join costs if a round trip outlasts the seed's gossip about it.
#include "support/catch.hpp"
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::test::distant_join_test {
namespace {

using namespace std::chrono_literals;

TEST_CASE("a distant joiner needs no second push/pull, and repeats no ping") {
    testing::Network network(GENERATE(range(1U, 21U)));
    network.set_quality({.delay = 70ms});
    const auto start = [&](const char* name, Duration probe_interval) {
        Config config = Config::local();
        config.name = name;
        config.probe_interval = probe_interval;
        config.log = nullptr;
        config.gossip_interval = 50ms;
        return network.create(config).value();
    };
    const Memberlist seed = start("seed", 1h);
    Memberlist joiner = start("joiner", 1s);
    REQUIRE(joiner.join({"seed"}));
    CHECK(joiner.stats().join_checks == 0);

    REQUIRE(network.run_until([&] { return joiner.stats().probes == 1; }, 5s));
    int later_packets = 0;
    network.on_packet([&](const testing::Packet& packet) {
        later_packets += packet.from == joiner.bound_address() ? 1 : 0;
    });
    network.run_for(140ms);
    CHECK(later_packets == 0);
}

}  // namespace
}  // namespace memberlist::test::distant_join_test
