// Config::first_incarnation: what the other members see of a node that restarts.
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::test::restart_test {
namespace {

using namespace std::chrono_literals;

// Three members. n0 has no seeds, so after its restart no join tells it what the others remember.
struct Trio {
    explicit Trio(std::uint64_t seed) : network(seed) { network.run_for(20s); }

    void restart_first(Config config) {
        config.advertise = nodes[0].bound_address();
        config.metadata = to_bytes("new");
        nodes[0].shutdown();
        nodes[0] = network.create(config).value();
    }
    bool all_see_new_metadata_within(Duration limit) {
        const auto sees_it = [](const Memberlist& node) {
            const auto first = node.find_node("n0");
            return first && as_text(first->meta) == "new";
        };
        return network.run_until([&] { return std::ranges::all_of(nodes, sees_it); }, limit);
    }

    testing::Network network;
    std::vector<Memberlist> nodes = cluster(network, 3);
};

std::uint32_t first_incarnation_in(testing::Network& network, const Config& config) {
    return network.create(config).value().local_node().incarnation;
}

TEST_CASE("the members see the new metadata of a restarted node within seconds", "[restart]") {
    Trio trio(GENERATE(range(1U, 11U)));
    trio.restart_first(named("n0"));
    CHECK(trio.all_see_new_metadata_within(5s));
}

TEST_CASE("a node that restarts no higher than before still spreads its new metadata", "[restart]") {
    Trio trio(GENERATE(range(1U, 4U)));
    const std::uint32_t before = trio.nodes[0].local_node().incarnation;
    Config config = named("n0");
    SECTION("as within the same second") { config.first_incarnation = before; }
    SECTION("as with a clock before 2024") { config.first_incarnation = 1; }
    trio.restart_first(config);
    CHECK(trio.all_see_new_metadata_within(5min));
    CHECK(trio.nodes[0].local_node().incarnation > before);
}

TEST_CASE("on a virtual network, the first incarnation follows virtual time", "[restart]") {
    testing::Network network(GENERATE(1U, 2U));
    const std::uint32_t at_first = incarnation_from_clock(network.time_of_day());
    CHECK(at_first == incarnation_from_clock(testing::Network().time_of_day()));
    CHECK(first_incarnation_in(network, named("a")) == at_first);
    CHECK(first_incarnation_in(network, Config::production(named("b"))) == at_first);
    network.run_for(5s);
    CHECK(first_incarnation_in(network, named("a")) == at_first + 5);
}

TEST_CASE("on a virtual network, a restart gets a higher incarnation even if no time passes", "[restart]") {
    testing::Network network;
    const std::uint32_t first = first_incarnation_in(network, named("a"));
    CHECK(first_incarnation_in(network, named("a")) == first + 1);
    CHECK(first_incarnation_in(network, named("a")) == first + 2);
    CHECK(first_incarnation_in(network, named("b")) == first);
}

TEST_CASE("on a virtual network, each start takes a given incarnation, or 1 with a jump limit", "[restart]") {
    testing::Network network;
    Config config = named("a");
    std::uint32_t expected = 1;
    SECTION("given") { config.first_incarnation = expected = GENERATE(1U, 77U); }
    SECTION("with a limit") { config.limits.incarnation_jump = 1'024; }
    CHECK(first_incarnation_in(network, config) == expected);
    network.run_for(1h);
    CHECK(first_incarnation_in(network, config) == expected);
}

}  // namespace
}  // namespace memberlist::test::restart_test
