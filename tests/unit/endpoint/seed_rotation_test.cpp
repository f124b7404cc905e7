// More seeds than one background join can dial.
#include "sim/cluster/cluster.hpp"
#include "support/catch.hpp"

namespace memberlist::sim::seed_rotation_test {

// Starts 60 machines and turns off all but one, so that dialing them takes until the timeout.
std::vector<SocketAddress> seeds_with_one_alive(Cluster& cluster, int alive) {
    std::vector<SocketAddress> addresses;
    for (int i = 0; i < 60; ++i) {
        const std::string name = "seed-" + std::to_string(i);
        cluster.start(name);
        addresses.push_back(cluster.address(name));
        if (i != alive) cluster.power_off(name);
    }
    return addresses;
}

TEST_CASE("a node reaches its one living seed, however many before it do not answer") {
    for (const int alive : {24, 31, 48, 59}) {
        for (const bool is_one_name : {false, true}) {
            CAPTURE(alive, is_one_name);
            Cluster cluster;
            const auto addresses = seeds_with_one_alive(cluster, alive);
            cluster.set_host("seeds.test", addresses);
            cluster.start("us", [&](endpoint::EndpointConfig& config, core::Questions&) {
                for (const SocketAddress& address : addresses) config.seeds.push_back(address.to_string());
                if (is_one_name) config.seeds = {"seeds.test"};
            });
            CHECK(cluster.run_until([&] { return cluster.live_count("us") == 2; }, 3min));
        }
    }
}

TEST_CASE("a node reaches a seed beyond the limit on the addresses of one name") {
    Cluster cluster;
    cluster.set_host("seeds.test", seeds_with_one_alive(cluster, 20));
    cluster.start("us", [](endpoint::EndpointConfig& config, core::Questions&) {
        config.seeds = {"seeds.test"};
        config.streams.seed_addresses_max = 8;
    });
    CHECK(cluster.run_until([&] { return cluster.live_count("us") == 2; }, 3min));
}

}  // namespace memberlist::sim::seed_rotation_test
