// Config::founding_delay, and the log of members that start and stop together.
#include "api/running_node.hpp"
#include "support/catch.hpp"
#include "testing/virtual_engine.hpp"
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::test::founding_test {
namespace {

using namespace std::chrono_literals;

// The nodes a, b and c are the seeds. Their hosts are up, and refuse connections until they start.
struct Seeds {
    explicit Seeds(std::uint64_t seed = 1) : network(seed) {
        config.log = nullptr;
        for (const char* name : {"a", "b", "c"}) start(name).shutdown();
        config.seeds = {"10.0.0.1", "10.0.0.2", "10.0.0.3"};
        config.log_level = LogLevel::warn;
        config.log = [this](const LogRecord& record) { warnings.push_back(render(record)); };
    }
    Memberlist start(const std::string& name) {
        config.name = name;
        config.advertise =
            SocketAddress::parse("10.0.0." + std::to_string(name[0] - 'a' + 1) + ":7946").value();
        return network.create(config).value();
    }

    Config config = Config::lan();
    std::vector<std::string> warnings;
    testing::Network network;
};

sim::LinkProfile& links_of(const Memberlist& node) {
    return dynamic_cast<testing::VirtualEngine&>(api::RunningNode::of(node).engine())
        .world()
        .network()
        .profile();
}

TEST_CASE("a seed founds a cluster at the end of its founding delay", "[ready]") {
    Seeds seeds;
    seeds.config.founding_delay = GENERATE(10s, 100s);
    Memberlist node = seeds.start("a");
    CHECK_FALSE(node.wait_until_ready(seeds.config.founding_delay - 1ms));
    CHECK(node.wait_until_ready(100ms));
}

TEST_CASE("a seed that answers just before the end of the founding delay is joined", "[ready]") {
    Seeds seeds;
    seeds.config.founding_delay = 10s;
    Memberlist node = seeds.start("a");
    seeds.network.run_for(9900ms);
    seeds.config.seeds.clear();
    const Memberlist late = seeds.start("b");
    REQUIRE(node.wait_until_ready(1s));
    CHECK(node.member_count() == 2);
}

TEST_CASE("each seed is dialed again after the founding delay, however long that takes", "[ready]") {
    Seeds seeds;
    seeds.config.founding_delay = 95s;
    const unsigned more = GENERATE(0U, 40U);  // one join has no time for 40
    for (unsigned i = 1; i <= more; ++i) seeds.config.seeds.push_back("10.9.9." + std::to_string(i));
    Memberlist node = seeds.start("a");
    links_of(node).dial_hangs_ppm = 1'000'000;
    CHECK_FALSE(node.wait_until_ready(95s - 1ms));
    const std::uint64_t before = node.stats().streams_dialed;
    CHECK(node.wait_until_ready(3min));
    CHECK(node.stats().streams_dialed - before >= 2 + more);
}

TEST_CASE("a join ends the founding delay of both sides", "[ready]") {
    Seeds seeds;
    seeds.config.founding_delay = 1h;
    Memberlist first = seeds.start("a");
    CHECK_FALSE(first.wait_until_ready(1min));
    Memberlist second = seeds.start("b");
    CHECK(second.wait_until_ready(1s));
    CHECK(first.wait_until_ready(1s));
}

TEST_CASE("only a node that is its own only seed skips the founding delay", "[ready]") {
    Seeds seeds;
    seeds.config.founding_delay = 1h;
    seeds.config.seeds = {"10.0.0.1"};
    const bool has_unknown_seed = GENERATE(false, true);
    if (has_unknown_seed) seeds.config.seeds.emplace_back("unknown.test");
    CHECK(seeds.start("a").wait_until_ready(1s).has_value() != has_unknown_seed);
}

TEST_CASE("a seed's closed port is a warning only five seconds after the founding delay", "[ready]") {
    Seeds seeds;
    seeds.config.founding_delay = GENERATE(0s, 30s);
    const Memberlist node = seeds.start("a");
    seeds.network.run_for(seeds.config.founding_delay + 4999ms);
    CHECK(seeds.warnings.empty());
    seeds.network.run_for(1min);
    CHECK(seeds.warnings.size() == 1);
}

TEST_CASE("a seed's other faults are a warning at once", "[ready]") {
    Seeds seeds;
    seeds.config.seeds.emplace_back("unknown.test");
    const Memberlist node = seeds.start("a");
    seeds.network.run_for(500ms);
    CHECK(seeds.warnings.size() == 1);
}

TEST_CASE("members that start together and leave log no warning", "[ready][long]") {
    for (std::uint64_t seed = 1; seed <= 200; ++seed) {
        CAPTURE(seed);
        Seeds seeds(seed);
        std::vector<Memberlist> nodes;
        for (const char* name : {"a", "b", "c", "d"}) {
            nodes.push_back(seeds.start(name));
            seeds.network.run_for(seed % 7 * 300us);
        }
        seeds.network.run_for(seed * 77ms);
        for (Memberlist& node : nodes) {
            CHECK(node.leave(10s));
            node.shutdown();
            seeds.network.run_for(seed % 3 * 1s);
        }
        CHECK(seeds.warnings == std::vector<std::string>());
    }
}

TEST_CASE("a node that has left logs no error about members that stop after it", "[ready]") {
    Seeds seeds;
    seeds.config.push_pull_interval = 1s;
    Memberlist first = seeds.start("a");
    Memberlist second = seeds.start("b");
    seeds.network.run_for(3s);
    const bool has_left = GENERATE(false, true);
    if (has_left) REQUIRE(first.leave(10s));
    second.shutdown();
    seeds.network.run_for(3s);
    CHECK(seeds.warnings.empty() == has_left);
}

}  // namespace
}  // namespace memberlist::test::founding_test
