// Config::detect_closed_ports: what it finds quickly, and what must not fool it.
#include "api/running_node.hpp"
#include "support/catch.hpp"
#include "testing/virtual_engine.hpp"
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::test::closed_ports_test {
namespace {

using namespace std::chrono_literals;

// Five nodes, of which the first `detecting` have the setting.
struct Five {
    Five(std::uint64_t seed, std::size_t detecting) : network(seed) {
        for (std::size_t i = 0; i < 5; ++i) {
            Config config = named("n" + std::to_string(i));
            config.detect_closed_ports = i < detecting;
            config.on_event = [this](const Event& event) {
                deaths += std::holds_alternative<NodeLeft>(event) ? 1 : 0;
            };
            nodes.push_back(network.create(config).value());
            if (i > 0) nodes.back().join({"n0"}).value();
        }
        network.run_for(15s);
    }
    sim::World& world() {
        return dynamic_cast<testing::VirtualEngine&>(api::RunningNode::of(nodes[0]).engine()).world();
    }
    sim::HostId host(std::size_t index) { return world().find(nodes[index].bound_address()); }
    Duration time_to_detect() {
        const TimePoint killed = network.now();
        nodes.back().shutdown();
        REQUIRE(network.run_until([&] { return deaths == 4; }, 1min));
        return network.now() - killed;
    }
    // Too short for a suspicion to end.
    void pause_the_last() {
        world().pause(host(4));
        network.run_for(3s);
        world().resume(host(4));
        network.run_for(5s);
    }

    int deaths = 0;
    testing::Network network;
    std::vector<Memberlist> nodes;
};

TEST_CASE("a killed process is known in a quarter of the time, and never later", "[closed ports][long]") {
    Duration usual{};
    Duration quick{};
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
        const Duration without = Five(seed, 0).time_to_detect();
        const Duration with = Five(seed, 5).time_to_detect();
        CHECK(with < without);
        CHECK(Five(seed, 1).time_to_detect() <= without);
        CHECK(Five(seed, 2).time_to_detect() <= without);
        usual += without;
        quick += with;
    }
    CHECK(4 * quick < usual);
}

TEST_CASE("every member gets the verdict directly, because gossip may miss one", "[closed ports]") {
    std::size_t deaths = 0;
    testing::Network network;
    std::vector<Memberlist> nodes;
    for (int i = 0; i < 60; ++i) {
        Config config = named("n" + std::to_string(i));
        config.detect_closed_ports = true;
        config.on_event = [&](const Event& event) {
            deaths += std::holds_alternative<NodeLeft>(event) ? 1U : 0U;
        };
        nodes.push_back(network.create(config).value());
        if (i > 0) nodes.back().join({"n0"}).value();
    }
    network.run_for(2min);
    nodes.back().shutdown();
    REQUIRE(network.run_until([&] { return deaths > 0; }, 1min));
    network.run_for(5ms);
    CHECK(deaths == nodes.size() - 1);
}

TEST_CASE("two nodes with the setting find each other among many without it", "[closed ports][long]") {
    std::size_t deaths = 0;
    testing::Network network(GENERATE(range(1U, 6U)));
    std::vector<Memberlist> nodes;
    for (int i = 0; i < 60; ++i) {
        Config config = named("n" + std::to_string(i));
        config.detect_closed_ports = i < 2;
        config.on_event = [&](const Event& event) {
            deaths += std::holds_alternative<NodeLeft>(event) ? 1U : 0U;
        };
        nodes.push_back(network.create(config).value());
        if (i > 0) nodes.back().join({"n0"}).value();
    }
    network.run_for(3min);
    const Node killed = nodes.back().local_node();
    nodes.back().shutdown();
    REQUIRE(nodes[0].send_best_effort(killed, Bytes(1)));
    network.run_for(1s);
    CHECK(deaths == nodes.size() - 1);
}

TEST_CASE("a rule that rejects one member's traffic to another kills nobody", "[closed ports][long]") {
    Five all(GENERATE(range(1U, 51U)), 5);
    all.network.set_quality({.loss = GENERATE(0.0, 0.2)});
    all.world().network().set_link(all.host(0), all.host(4),
                                   sim::LinkProfile{.rejects_packets = true, .dial_refused_ppm = 1'000'000});
    all.network.run_for(1min);
    all.network.set_quality({});
    for (int i = 0; i < 3; ++i) all.pause_the_last();
    CHECK(all.deaths == 0);
}

TEST_CASE("a member survives a pause that begins as one other member is first refused", "[closed ports]") {
    Five all(GENERATE(range(1U, 21U)), 5);
    const auto link = GENERATE(sim::LinkProfile{.rejects_packets = true},  // as forged ICMP says
                               sim::LinkProfile{.rejects_packets = true, .dial_hangs_ppm = 1'000'000},
                               sim::LinkProfile{.dial_refused_ppm = 1'000'000},
                               sim::LinkProfile{.rejects_packets = true, .dial_refused_ppm = 1'000'000});
    all.world().network().set_link(all.host(0), all.host(4), link);
    all.pause_the_last();
    CHECK(all.deaths == 0);
}

TEST_CASE("a node whose own host rejects all its traffic declares nobody dead at once", "[closed ports]") {
    Five all(GENERATE(range(1U, 11U)), 5);
    for (std::size_t i = 1; i < 5; ++i)
        all.world().network().set_link(
            all.host(0), all.host(i),
            sim::LinkProfile{.rejects_packets = true, .dial_refused_ppm = 1'000'000});
    all.network.run_for(3s);
    CHECK(all.deaths == 0);
}

}  // namespace
}  // namespace memberlist::test::closed_ports_test
