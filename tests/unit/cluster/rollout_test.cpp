// What the members of a service see while they are replaced one by one.
#include <map>
#include <set>

#include "api/running_node.hpp"
#include "testing/virtual_engine.hpp"
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::test::rollout_test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

std::string name_of(int place) { return "n" + std::to_string(place); }
std::string address_of(int place) { return "10.1.0." + std::to_string(place + 1) + ":7946"; }

// Members with one entry each.
struct Service {
    Service(std::uint64_t seed, int members, int seeds) : network(seed) {
        for (int i = 0; i < seeds; ++i) seed_addresses.push_back(address_of(i));
        for (int i = 0; i < members; ++i) {
            start(i).table("t").set("web", "up").value();
            network.run_for(50ms);
        }
        network.run_for(20s);
    }
    // Replaces the member at that place, as after a crash.
    Memberlist& start(int place, const std::string& label = "shop", std::uint8_t key = 1) {
        if (nodes.contains(place)) nodes.at(place).shutdown();
        Config config = Config::own_cluster(label, Bytes(16, key));
        config.name = name_of(place);
        config.advertise = SocketAddress::parse(address_of(place)).value();
        config.seeds = seed_addresses;
        config.log = [this, place](const LogRecord& record) {
            const std::string line = render(record);
            if (line.starts_with("this node is not ready")) warnings.push_back(line);
            if (line.starts_with("Push/Pull with")) failed_exchanges[place].push_back(line);
        };
        config.on_request["job"] = [](const TopicRequest& request) { std::ignore = request.reply("done"); };
        return nodes.insert_or_assign(place, network.create(config).value()).first->second;
    }
    void stop(int place) {
        REQUIRE(nodes.at(place).leave(5s));
        nodes.at(place).shutdown();
    }
    void set_delay(int place, Duration delay) {
        for (const auto& [other, node] : nodes) {
            if (other == place) continue;
            network.set_quality(name_of(place), name_of(other), {.delay = delay});
            network.set_quality(name_of(other), name_of(place), {.delay = delay});
        }
    }

    std::vector<std::string> seed_addresses;
    std::vector<std::string> warnings;
    std::map<int, std::vector<std::string>> failed_exchanges;  // by place
    testing::Network network;
    std::map<int, Memberlist> nodes;
};

// --- starting ------------------------------------------------------------------------------------

TEST_CASE("a seed with a wrong key or label is not ready, and says why once", "[ready]") {
    Service service(1, 5, 3);
    service.stop(1);
    const bool is_key_wrong = GENERATE(true, false);
    Memberlist& node = is_key_wrong ? service.start(1, "shop", 2) : service.start(1, "shpo", 1);
    const std::string cause = is_key_wrong ? "same key" : "hangs up";
    CHECK_THAT(node.wait_until_ready(5s).error().message(), Contains(cause));
    CHECK(service.warnings.empty());
    CHECK_FALSE(node.table("t").sync(2min));
    REQUIRE(service.warnings.size() == 1);
    CHECK_THAT(service.warnings.front(), Contains(cause));
}

TEST_CASE("the first seed founds a cluster although another seed hangs up", "[ready]") {
    Service service(1, 0, 2);
    service.start(1, "other");
    CHECK(service.start(0).wait_until_ready(Config().founding_delay + 1s));
}

TEST_CASE("two seeds with a new key wait for as long as two others refuse them", "[ready]") {
    Service service(1, 4, 4);
    for (const int place : {0, 1}) service.stop(place);
    for (const int place : {0, 1}) service.start(place, "shop", 2);
    CHECK_FALSE(service.nodes.at(1).wait_until_ready(20s));
    CHECK(service.nodes.at(1).member_count() == 2);
    service.stop(3);
    CHECK(service.nodes.at(1).wait_until_ready(1min));
}

TEST_CASE("a newcomer is ready although one of three seeds has a wrong key", "[ready]") {
    Service service(1, 3, 3);
    service.stop(1);
    service.start(1, "shop", 2);
    CHECK(service.start(3).wait_until_ready(1s));
}

TEST_CASE("a node that only gossip has reached asks for the member list", "[ready][tables]") {
    Service service(GENERATE(range(1U, 6U)), 8, 1);
    service.nodes.at(0).shutdown();
    service.network.run_for(20s);
    service.nodes.at(3).shutdown();
    service.network.run_for(500ms);
    Memberlist& node = service.start(3);
    Table table = node.table("t");
    service.nodes.at(5).start_set_metadata(to_bytes("load=7"), 5s, [](std::error_code) {});
    REQUIRE(service.network.run_until([&] { return node.member_count() > 1; }, 90s));
    CHECK(node.wait_until_ready(2s));
    REQUIRE(table.sync(10s));
    CHECK(table.snapshot().size() == 6);
}

TEST_CASE("a node that gets no member list asks the members in turn, and ever less often", "[ready]") {
    Service service(1, 8, 1);
    service.nodes.at(0).shutdown();
    service.network.run_for(20s);
    Memberlist& node = service.start(3);
    auto& engine = dynamic_cast<testing::VirtualEngine&>(api::RunningNode::of(node).engine());
    engine.world().network().profile().dial_refused_ppm = 1'000'000;
    for (const int place : {1, 2, 4, 5, 6, 7})
        service.nodes.at(place).start_set_metadata(to_bytes("load=7"), 5s, [](std::error_code) {});
    CHECK_FALSE(node.wait_until_ready(15s));
    const std::vector<std::string>& failures = service.failed_exchanges[3];
    CHECK(std::set(failures.begin(), failures.end()).size() >= 3);
    CHECK(failures.size() <= 8);
    REQUIRE(service.warnings.size() == 1);
    CHECK_THAT(service.warnings.front(), Contains("only by gossip"));
}

TEST_CASE("a newcomer waits one probe_timeout for a distant seed that it lists already", "[ready]") {
    Service service(1, 2, 2);
    const TimePoint start = service.network.now();
    Memberlist& node = service.start(2);
    service.set_delay(1, 200ms);
    REQUIRE(node.wait_until_ready(5s));
    CHECK(service.network.now() - start == Config::lan().probe_timeout);
}

TEST_CASE("two newcomers wait for a distant seed that has accepted their connections", "[ready][tables]") {
    Service service(1, 1, 3);
    for (const int place : {1, 2}) service.start(place);
    service.set_delay(0, 200ms);
    REQUIRE(service.nodes.at(2).wait_until_ready(5s));
    CHECK(service.nodes.at(2).member_count() == 3);
}

// --- leaving -------------------------------------------------------------------------------------

TEST_CASE("a request to a member that leaves is answered, or may be sent to another", "[long]") {
    const unsigned seed = GENERATE(range(1U, 4U));
    const SendMode mode = GENERATE(SendMode::automatic, SendMode::stream);
    const int callers = GENERATE(1, 5);
    Service service(seed, callers + 1, 1);
    service.set_delay(0, GENERATE(20ms, 100ms));
    std::map<std::error_code, int> ended;
    bool has_stopped = false;
    Memberlist& leaver = service.nodes.at(0);
    for (int tick = 0; tick < 600; ++tick) {
        for (int i = 1; i <= callers; ++i) {
            service.nodes.at(i).start_request("n0", "job", "x", 5s, mode,
                                              [&](std::error_code error, const Bytes&) { ++ended[error]; });
        }
        if (tick == 200)
            leaver.start_leave(20s, [&](std::error_code error) {
                has_stopped = !error;
                leaver.shutdown();
            });
        service.network.run_for(5ms);
    }
    service.network.run_for(7s);
    CHECK(has_stopped);
    CHECK(ended.erase(Errc::ok) == 1);
    CHECK(ended.erase(Errc::unknown_node) == 1);
    for (const auto& [error, count] : ended) FAIL_CHECK(count << " requests: " << error.message());
}

TEST_CASE("a distant request that is under way when the leave has been told is refused") {
    Service service(GENERATE(range(1U, 4U)), 4, 1);
    Memberlist& leaver = service.nodes.at(0);
    Memberlist& caller = service.nodes.at(3);
    REQUIRE(caller.request("n0", "job", "", 1s));
    service.network.run_for(2s);  // or the drain would repeat that answer first
    service.set_delay(3, 240ms);
    leaver.start_leave(20s, [&](std::error_code) { leaver.shutdown(); });
    service.network.run_for(230ms);
    REQUIRE(caller.is_alive("n0"));
    CHECK(caller.request("n0", "job", "", 5s).error().code == Errc::unknown_node);
}

TEST_CASE("only a leave that may meet requests waits for them, and only within its timeout") {
    const auto time_of_leave = [](bool has_caller, Duration timeout) {
        Service service(1, 3, 1);
        if (has_caller) REQUIRE(service.nodes.at(1).request("n0", "job", "", 1s));
        service.network.run_until([&] { return service.network.now() >= TimePoint(1min); }, 1min);
        const TimePoint start = service.network.now();
        REQUIRE(service.nodes.at(0).leave(timeout));
        return service.network.now() - start;
    };
    const Duration gossip_time = Config::lan().gossip_interval * 2;
    CHECK(time_of_leave(false, 5s) <= gossip_time);
    CHECK(time_of_leave(true, 5s) > Config::lan().probe_timeout);
    CHECK(time_of_leave(true, gossip_time + 50ms) == gossip_time + 50ms);
}

TEST_CASE("a shutdown does not fail a leave that only waits for requests") {
    Service service(1, 3, 1);
    REQUIRE(service.nodes.at(1).request("n0", "job", "", 1s));
    std::optional<std::error_code> result;
    service.nodes.at(0).start_leave(5s, [&](std::error_code error) { result = error; });
    service.network.run_for(450ms);
    CHECK_FALSE(result);
    service.nodes.at(0).shutdown();
    CHECK_FALSE(result.value());
}

}  // namespace
}  // namespace memberlist::test::rollout_test
