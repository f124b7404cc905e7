// Config::own_cluster(), Config::fast(), and a timing that is faster than its preset.
#include "support/catch.hpp"
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::test::presets_test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

Config own() { return Config::own_cluster("shop", Bytes(16, 7)); }

// Host 1 is the only seed.
struct Shop {
    Shop(Config base, int hosts, std::uint64_t seed = 1) : config(std::move(base)), network(seed) {
        config.seeds = {"10.0.0.1"};
        config.log = [this](const LogRecord& record) {
            if (record.level == LogLevel::warn) warnings += render(record) + '\n';
        };
        for (int host = 1; host <= hosts; ++host) start(host);
        network.run_for(40s);
    }
    void start(int host, const std::string& name = {}) {
        config.name = name.empty() ? std::to_string(host) : name;
        config.advertise = SocketAddress::parse("10.0.0." + std::to_string(host) + ":7946").value();
        nodes.emplace(host, network.create(config).value());
        network.run_for(50ms);
    }
    bool agrees_within(Duration limit) {
        const auto lists_all = [&](const auto& node) { return node.second.member_count() == nodes.size(); };
        return network.run_until([&] { return std::ranges::all_of(nodes, lists_all); }, limit);
    }

    Config config;
    std::string warnings;
    testing::Network network;
    std::map<int, Memberlist> nodes;
};

TEST_CASE("own_cluster() needs a label and a key, and has_own_key only a key", "[presets]") {
    CHECK(own().validate());
    CHECK_FALSE(own().first_incarnation.has_value());
    CHECK_THAT(Config::own_cluster("", Bytes(16, 7)).validate().error().message(),
               Contains("label is empty"));
    Config config = Config::own_cluster("shop", {});
    CHECK_THAT(config.validate().error().message(), Contains("secret_key is empty"));
    config = named("a");
    config.has_own_key = true;
    config.secret_key = Bytes(16, 7);
    CHECK(config.validate());
}

TEST_CASE("a seed that a newcomer reaches first is rejoined, if the key is our own and is enforced",
          "[presets]") {
    Config config = own();
    const auto turned_off =
        GENERATE(as<bool Config::*>{}, nullptr, &Config::has_own_key, &Config::gossip_verify_incoming);
    if (turned_off != nullptr) config.*turned_off = false;
    Shop shop(config, 4);
    if (GENERATE(false, true)) REQUIRE(shop.nodes.at(1).leave());
    shop.nodes.erase(1);
    shop.network.run_for(2min);
    shop.start(1, "new");
    shop.start(9);
    CHECK(shop.agrees_within(10min) == (turned_off == nullptr));
    if (turned_off != nullptr)
        CHECK_THAT(shop.warnings, Contains("not joining") &&
                                      Contains(config.has_own_key ? "gossip_verify" : "own_cluster()"));
}

TEST_CASE("in an own cluster, a crashed member soon returns at another address", "[presets]") {
    Shop shop(own(), 4);
    shop.nodes.erase(4);
    REQUIRE(shop.agrees_within(20s));
    shop.network.run_for(2s);
    shop.start(9, "4");
    CHECK(shop.agrees_within(3s));
}

TEST_CASE("a partition that heals kills no bystander", "[presets][long]") {
    int reports = 0;
    const bool is_fast = GENERATE(false, true);
    Config config = is_fast ? Config::fast() : own();
    config.on_event = [&](Memberlist& node, const Event& event) {
        const auto* const left = std::get_if<NodeLeft>(&event);
        if (left != nullptr && std::stoi(left->node.name) <= 20 && std::stoi(node.local_node().name) <= 20)
            ++reports;
    };
    Shop shop(config, 30, GENERATE(1U, 2U, 3U));
    shop.network.partition({"21", "22", "23", "24", "25", "26", "27", "28", "29", "30"});
    shop.network.run_for(is_fast ? 4s : 20s);
    shop.network.heal();
    shop.network.run_for(30s);
    CHECK(reports == 0);
    CHECK(shop.agrees_within(1min));
}

TEST_CASE("with fast(), eight members know of a lost host within two seconds", "[presets]") {
    Shop shop(Config::fast(), 8, GENERATE(1U, 2U, 3U));
    shop.network.partition({"8"});
    shop.nodes.erase(8);
    CHECK(shop.agrees_within(2s));
}

TEST_CASE("with a probe_interval below probe_timeout, a probe ends with its interval", "[presets]") {
    testing::Network network;
    Config config = named("anna");
    config.probe_interval = 200ms;
    config.probe_timeout = GENERATE(Duration(500ms), Duration(1h));
    Memberlist anna = network.create(config).value();
    Memberlist bert = create(network, "bert");
    REQUIRE(anna.join("bert"));
    network.run_for(10s);
    CHECK(anna.stats().probes >= 49);
    CHECK(anna.stats().probes_failed == 0);

    bert.shutdown();
    CHECK(network.run_until([&] { return !anna.is_alive("bert"); }, 401ms));
    CHECK(network.run_until([&] { return anna.member_count() == 1; }, 801ms));
}

TEST_CASE("requests and tables work with fast() at a round trip of 50 ms", "[presets]") {
    int handled = 0;
    Config config = Config::fast();
    config.on_request["echo"] = [&](const TopicRequest& request) {
        ++handled;
        std::ignore = request.reply(request.payload);
    };
    Shop shop(config, 4);
    shop.network.set_quality({.delay = 25ms, .loss = GENERATE(0.0, 0.1)});
    for (int i = 0; i < 20; ++i) {
        const std::string text(i % 2 == 0 ? 10 : 60'000, 'v');
        REQUIRE(shop.nodes.at(2).table("t").set(std::to_string(i), text));
        CHECK(shop.nodes.at(1).request("2", "echo", text, 1s));
    }
    CHECK(handled == 20);
    shop.start(9);
    REQUIRE(shop.nodes.at(9).table("t").sync(3s));
    CHECK(shop.nodes.at(9).table("t").snapshot().size() == 20);
}

TEST_CASE("on a virtual network, own_cluster() takes its incarnation from virtual time", "[presets]") {
    testing::Network network;
    Config config = own();
    config.log = nullptr;
    const auto incarnation_of = [&](const Config& given) {
        return network.create(given).value().local_node().incarnation;
    };
    const std::uint32_t first = incarnation_of(config);
    CHECK(first == incarnation_from_clock(network.time_of_day()));
    network.run_for(5s);
    CHECK(incarnation_of(config) == first + 5);
    config.first_incarnation = 77;
    CHECK(incarnation_of(config) == 77);
}

TEST_CASE("the members of own_cluster() rotate their key through keyring()", "[presets]") {
    Shop shop(own(), 3);
    const Bytes old_key(16, 7);
    const Bytes new_key(32, 8);
    const std::vector<std::vector<Bytes>> steps{{old_key, new_key}, {new_key, old_key}, {new_key}};
    for (const std::vector<Bytes>& keys : steps) {
        for (auto& [host, node] : shop.nodes) {
            REQUIRE(node.keyring()->replace(keys));
            shop.network.run_for(3s);
        }
    }
    CHECK(shop.warnings.empty());
    shop.config.secret_key = new_key;
    shop.start(4);
    CHECK(shop.agrees_within(10s));

    const auto ring = shop.nodes.at(4).keyring();
    shop.nodes.at(4).shutdown();
    CHECK(shop.nodes.at(4).keyring() == ring);
    testing::Network other;
    CHECK(create(other, "plain").keyring() == nullptr);
}

}  // namespace
}  // namespace memberlist::test::presets_test
