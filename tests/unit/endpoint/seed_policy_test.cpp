// Seeds that a node joins by itself, in the background.
#include "endpoint/join/seed_policy.hpp"

#include <map>

#include "sim/cluster/cluster.hpp"
#include "support/catch.hpp"
#include "support/log_recorder.hpp"

using namespace memberlist;
using namespace memberlist::sim;

namespace {

auto with_seeds(std::vector<std::string> seeds, Duration rejoin_interval = 5min) {
    return [seeds = std::move(seeds), rejoin_interval](endpoint::EndpointConfig& config, core::Questions&) {
        config.seeds = seeds;
        config.seed_rejoin_interval = rejoin_interval;
    };
}

struct Doorkeeper : AdmissionPolicy {
    std::error_code on_alive(const Node& node) override {
        return node.name == "a" ? std::error_code() : answer();
    }
    std::error_code on_merge(std::span<const Node>) override { return answer(); }
    std::error_code answer() const {
        return is_closed ? make_error_code(std::errc::permission_denied) : std::error_code();
    }
    bool is_closed = true;
};

std::vector<SeedsTried> attempts(const Cluster& cluster, const std::string& name) {
    return cluster.events(name).all<SeedsTried>();
}

}  // namespace

// --- while alone ---------------------------------------------------------------------------------

TEST_CASE("a node joins its seeds at once") {
    Cluster cluster;
    cluster.start("a");
    cluster.start("b", with_seeds({cluster.address("a").to_string()}));
    cluster.run_for(100ms);
    CHECK(cluster.live_count("a") == 2);
    REQUIRE(attempts(cluster, "b").size() == 1);
    CHECK_FALSE(attempts(cluster, "b")[0].error.code);
    CHECK(attempts(cluster, "b")[0].summary.joined == 1);
}

TEST_CASE("a node whose seeds start late joins them once they are there") {
    Cluster cluster;
    cluster.start("b", with_seeds({"seeds.test"}));
    cluster.run_for(5min);
    const std::size_t before = attempts(cluster, "b").size();
    CHECK(before >= 5 + 270 / 38);  // pauses of 1, 2, 4, 8, 16 and then 30 s, each a quarter longer
    CHECK(before <= 6 + 300 / 22);  // or a quarter shorter
    CHECK(attempts(cluster, "b")[0].error.code == Errc::join_failed);
    CHECK(attempts(cluster, "b")[0].error.message() ==
          "failed to join seeds.test: name lookup failed: not in the virtual name server; is the name right, "
          "and can this host resolve it?");
    cluster.start("a");
    cluster.set_host("seeds.test", {cluster.address("a")});
    cluster.run_for(38s);
    CHECK(cluster.live_count("a") == 2);
    CHECK(attempts(cluster, "b").back().summary.joined == 1);
}

TEST_CASE("a node that was refused tries again until it is taken in, although it knows the members") {
    Doorkeeper doorkeeper;
    Cluster cluster;
    cluster.start("a", [&](auto& config, auto& questions) {
        config.swim.push_pull_interval = 0s;  // which would also let it in
        questions.admission = &doorkeeper;
    });
    cluster.start(
        "b", [seeds = with_seeds({cluster.address("a").to_string()}, 0s)](auto& config, auto& questions) {
            seeds(config, questions);
            config.swim.push_pull_interval = 0s;
        });
    cluster.run_for(2min);
    CHECK(cluster.live_count("a") == 1);
    CHECK(cluster.live_count("b") == 2);
    CHECK(attempts(cluster, "b").size() > 5);

    doorkeeper.is_closed = false;
    cluster.run_for(38s);
    CHECK(cluster.live_count("a") == 2);
    const std::size_t before = attempts(cluster, "b").size();
    CHECK(attempts(cluster, "b").back().summary.joined == 1);
    cluster.run_for(5min);
    CHECK(attempts(cluster, "b").size() == before);
}

TEST_CASE("a first node that another cluster refuses does not keep joining itself") {
    Doorkeeper doorkeeper;
    Cluster cluster;
    cluster.start("a", [&](auto&, auto& questions) { questions.admission = &doorkeeper; });
    cluster.start("b", with_seeds({"seeds.test"}));
    cluster.set_host("seeds.test", {cluster.address("b")});
    cluster.start("c");
    const bool is_refused_first = GENERATE(false, true);
    if (!is_refused_first) cluster.join("c", {"b"});
    cluster.run_for(5s);
    const std::size_t before = attempts(cluster, "b").size();
    const OpId refused = cluster.join("b", {"a"});
    cluster.run_for(1min);
    REQUIRE(cluster.result("b", refused)->join.failures().at(0).error.code == Errc::join_refused);
    if (!is_refused_first) CHECK(attempts(cluster, "b").size() == before);
    if (is_refused_first) cluster.join("c", {"b"});
    cluster.run_for(1min);
    const std::size_t later = attempts(cluster, "b").size();
    cluster.run_for(5min);
    CHECK(attempts(cluster, "b").size() == later);
}

TEST_CASE("nodes that start together do not try their seeds at the same times") {
    Cluster cluster;
    const std::vector<std::string> names{"b", "c", "d"};
    for (const std::string& name : names) cluster.start(name, with_seeds({"seeds.test"}));
    std::map<std::string, std::vector<int>> seconds;  // in which each node has tried
    for (int second = 0; second < 300; ++second) {
        std::map<std::string, std::size_t> before;
        for (const std::string& name : names) before[name] = attempts(cluster, name).size();
        cluster.run_for(1s);
        for (const std::string& name : names) {
            if (attempts(cluster, name).size() > before[name]) seconds[name].push_back(second);
        }
    }
    CHECK(seconds["b"] != seconds["c"]);
    CHECK(seconds["c"] != seconds["d"]);
}

TEST_CASE("nodes with the same seed list find each other in any starting order") {
    Cluster cluster;
    const auto customize = with_seeds({"seeds.test"});
    cluster.start("a", customize);
    cluster.set_host("seeds.test", {cluster.address("a")});
    cluster.run_for(60s);
    REQUIRE_FALSE(attempts(cluster, "a").empty());
    CHECK(attempts(cluster, "a")[0].summary.failures().at(0).error.code == Errc::own_address);
    cluster.start("b", customize);
    cluster.start("c", customize);
    cluster.set_host("seeds.test", {cluster.address("a"), cluster.address("b"), cluster.address("c")});
    cluster.run_until(full_mesh(), within(1s));
}

TEST_CASE("a node that has lost everybody finds them at their new addresses") {
    Cluster cluster;
    cluster.start("a");
    cluster.set_host("seeds.test", {cluster.address("a")});
    SECTION("through its own seeds") { cluster.start("b", with_seeds({"seeds.test"})); }
    SECTION("through a name that the application has joined") {
        cluster.start("b");
        cluster.join("b", {"seeds.test"});
    }
    cluster.run_for(1s);
    REQUIRE(cluster.live_count("b") == 2);
    cluster.kill("a");
    cluster.run_until(seen_everywhere_as("a", NodeState::dead), within(60s));
    cluster.move("a");
    cluster.restart("a");
    cluster.set_host("seeds.test", {cluster.address("a")});
    cluster.run_until(full_mesh(), within(2min));
}

TEST_CASE("a node that has lost everybody tries its seeds often again, even without an interval") {
    Cluster cluster;
    cluster.start("b", with_seeds({"seeds.test"}, 0s));
    cluster.run_for(5min);  // the pauses grow
    cluster.start("a");
    cluster.set_host("seeds.test", {cluster.address("a")});
    cluster.run_for(2min);
    cluster.kill("a");
    cluster.run_until(seen_everywhere_as("a", NodeState::dead), within(60s));
    const std::size_t before = attempts(cluster, "b").size();
    cluster.run_for(1min);
    CHECK(attempts(cluster, "b").size() >= before + 4);
}

TEST_CASE("an IP address, or a name that led nowhere, is not joined again for the application") {
    Cluster cluster;
    cluster.start("b");
    cluster.join("b", {"10.0.0.99:7946", "nowhere.test"});
    cluster.run_for(60s);
    const std::size_t lookups = cluster.lookups();
    cluster.run_for(5min);
    CHECK(cluster.lookups() == lookups);
    CHECK(attempts(cluster, "b").empty());
}

TEST_CASE("a node that has left does not join its seeds again") {
    Cluster cluster;
    cluster.start("a");
    cluster.start("b", with_seeds({cluster.address("a").to_string()}));
    cluster.run_for(1s);
    cluster.begin("b", endpoint::AnnounceLeave{5s});
    cluster.run_for(5min);
    CHECK(cluster.sees("a", "b") == NodeState::dead);  // forgotten
    CHECK(attempts(cluster, "b").size() == 1);
}

TEST_CASE("the same failure to join is logged again only once an hour") {
    test::LogRecorder recorder;
    Cluster cluster;
    cluster.set_telemetry(recorder.logger());
    cluster.start("b", with_seeds({"seeds.test"}));
    const auto complaints = [&] {
        return std::count_if(recorder.lines.begin(), recorder.lines.end(), [](const std::string& line) {
            return line.find("cannot join any seed") != std::string::npos;
        });
    };
    cluster.run_for(30min);
    CHECK(attempts(cluster, "b").size() > 40);
    CHECK(complaints() == 1);
    cluster.run_for(50min);
    CHECK(complaints() == 2);
}

TEST_CASE("a leave ends a join in the background that is under way") {
    Cluster cluster;
    cluster.start("a");
    cluster.start("b", with_seeds({cluster.address("a").to_string()}));
    cluster.run_until(full_mesh(), within(1s));  // b has yet to check that it is listed
    REQUIRE(attempts(cluster, "b").empty());
    cluster.begin("b", endpoint::AnnounceLeave{5s});
    cluster.run_for(20s);
    CHECK(attempts(cluster, "b").empty());
    CHECK(cluster.live_count("a") == 1);
}

TEST_CASE("canceling no operation does not end a join in the background") {
    Cluster cluster;
    cluster.start("a");
    cluster.start("b", with_seeds({cluster.address("a").to_string()}));
    cluster.run_for(1ms);
    REQUIRE(attempts(cluster, "b").empty());  // b is dialing its seed
    cluster.cancel("b", OpId{});
    cluster.run_for(100ms);
    REQUIRE(attempts(cluster, "b").size() == 1);
    CHECK(attempts(cluster, "b")[0].summary.joined == 1);
}

// --- with company --------------------------------------------------------------------------------

TEST_CASE("groups that started apart become one cluster") {
    // As with a name server that has not seen all of them yet, and tells each half another half.
    Cluster cluster;
    std::vector<SocketAddress> all;
    for (const auto& [name, seed] :
         {std::pair{"a", "1.test"}, {"b", "1.test"}, {"c", "2.test"}, {"d", "2.test"}}) {
        cluster.start(name, with_seeds({seed}));
        all.push_back(cluster.address(name));
    }
    cluster.set_host("1.test", {all[0], all[1]});
    cluster.set_host("2.test", {all[2], all[3]});
    cluster.run_for(5s);
    REQUIRE(cluster.everybody_sees(2));
    Duration limit = 60s;
    SECTION("soon after the start") {}
    SECTION("or at the next check") {
        cluster.run_for(2min);
        CHECK(cluster.everybody_sees(2));
        limit = 5min * 5 / 4;
    }
    for (const char* seed : {"1.test", "2.test"}) cluster.set_host(seed, all);
    const auto successes = [&] {
        std::ptrdiff_t count = 0;
        for (const char* name : {"a", "b", "c", "d"}) {
            const auto tries = attempts(cluster, name);
            count += std::count_if(tries.begin(), tries.end(),
                                   [](const SeedsTried& tried) { return tried.summary.joined > 0; });
        }
        return count;
    };
    const auto before = successes();
    cluster.run_until(full_mesh(), within(limit));
    cluster.run_for(1s);
    CHECK(successes() > before);
}

TEST_CASE("a node that lists all its seeds only looks up their names") {
    Cluster cluster;
    cluster.start("a");
    cluster.set_host("seeds.test", {cluster.address("a")});
    cluster.start("b", with_seeds({"seeds.test"}, 1min));
    cluster.run_until(full_mesh(), within(1s));
    const std::size_t lookups = cluster.lookups();
    cluster.run_for(30min);
    CHECK(cluster.lookups() >= lookups + 24);
    CHECK(cluster.lookups() <= lookups + 41 + 6);  // more often at first
    CHECK(attempts(cluster, "b").size() == 1);
}

TEST_CASE("without an interval, a node that has company never looks at its seeds") {
    Cluster cluster;
    cluster.start("a");
    cluster.set_host("seeds.test", {cluster.address("a")});
    cluster.start("b", with_seeds({"seeds.test"}, 0s));
    cluster.run_for(60min);
    CHECK(cluster.lookups() == 1);
}

TEST_CASE("a node that left and returns at another address joins its seed again") {
    Cluster cluster;
    cluster.start_many(3);
    cluster.join_all();
    const auto customize = with_seeds({cluster.address("n0").to_string()});
    cluster.start("nomad", customize);
    cluster.run_until(full_mesh(), within(30s));
    cluster.run_for(100ms);  // or else the leave ends the join, which has not seen its result yet
    cluster.begin("nomad", endpoint::AnnounceLeave{5s});
    cluster.run_for(2s);
    cluster.kill("nomad");
    cluster.move("nomad");
    cluster.restart("nomad", customize);
    cluster.run_for(20s);
    const auto all = attempts(cluster, "nomad");
    const auto joined = [](const SeedsTried& tried) { return tried.summary.joined == 1; };
    CHECK(std::count_if(all.begin(), all.end(), joined) == 2);
    CHECK(cluster.everybody_sees(4));
}

// --- a node that joins itself --------------------------------------------------------------------

TEST_CASE("a seed that leads back to the node itself is not joined") {
    Cluster cluster;
    cluster.start("a", [](endpoint::EndpointConfig& config, core::Questions&) {
        // As behind NAT: the address of the machine is not the one that it advertises.
        config.local.address = *SocketAddress::parse("192.0.2.1:7946");
    });
    const bool has_peers = GENERATE(false, true);
    if (has_peers) {
        cluster.start("b");
        cluster.join("b", {"a"});
        cluster.run_for(1s);
        REQUIRE(cluster.sees("a", "b") == NodeState::alive);
    }
    const std::string seed = GENERATE("192.0.2.1:7946", "a");
    const OpId join = cluster.join("a", {seed});
    cluster.run_for(1s);
    const auto* result = cluster.result("a", join);
    REQUIRE(result != nullptr);
    CHECK(result->error.code == Errc::join_failed);
    CHECK(result->join.joined == 0);
    CHECK(result->join.failures().at(0).error.code == Errc::own_address);
}
