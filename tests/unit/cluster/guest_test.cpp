// What a guest accepts from the members of another program, and what it does for their joiners.
#include "support/catch.hpp"
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::test::guest_test {
namespace {

using namespace std::chrono_literals;

struct Application final : Delegate {
    std::string state;
    std::string joined_with;
    int questions = 0;

    Bytes local_state(bool /*join*/) override {
        ++questions;
        return to_bytes(state);
    }
    void merge_remote_state(BytesView remote, bool join) override {
        if (join) joined_with = as_text(remote);
    }
};

struct Hosts {
    testing::Network network;
    std::vector<Memberlist> nodes;

    void add(Config config, const std::string& seed) {
        config.push_pull_interval = 0s;
        nodes.push_back(network.create(std::move(config)).value());
        if (!seed.empty()) REQUIRE(nodes.back().join({seed}));
    }
    std::shared_ptr<Application> add_host(const std::string& name, const std::string& seed,
                                          std::string state = {}) {
        auto application = std::make_shared<Application>();
        application->state = std::move(state);
        Config config = named(name);
        config.delegate = application;
        add(config, seed);
        return application;
    }
    void add_guest(const std::string& name, const std::string& seed, bool relays = true) {
        Config config = named(name);
        config.relay_state = [relays] { return relays; };
        add(config, seed);
        network.run_for(20s);
    }
};

TEST_CASE("a node that joins through a guest gets the state that a host has at that moment", "[relay]") {
    const bool relays = GENERATE(false, true);
    Hosts cluster;
    const auto host = cluster.add_host("host", "", "old");
    cluster.add_guest("first", "host", relays);
    cluster.add_guest("second", "first", relays);
    for (const std::string state : {"new", "newer"}) {
        host->state = state;
        CHECK(cluster.add_host(state, "second")->joined_with == (relays ? state : ""));
        cluster.network.run_for(2s);
    }
}

TEST_CASE("a joiner that a guest pings before its answer does not take the guest for itself", "[relay]") {
    Hosts cluster;
    cluster.add_host("host", "", "state");
    cluster.add_guest("guest", "host");
    cluster.add_host("joiner", "guest");
    CHECK(cluster.nodes.back().stats().streams_dialed == 1);
}

TEST_CASE("a guest asks another host if one is silent, and admits the joiner if all are", "[relay]") {
    const auto [silent, expected] = GENERATE(table<std::vector<std::string>, std::string>(
        {{{"a"}, "of b"}, {{"b"}, "of a"}, {std::vector<std::string>{"a", "b"}, ""}}));
    Hosts cluster;
    cluster.add_host("a", "", "of a");
    cluster.add_host("b", "a", "of b");
    cluster.add_guest("guest", "a");
    cluster.network.partition(silent);
    CHECK(cluster.add_host("joiner", "guest")->joined_with == expected);
}

TEST_CASE("a guest that has met only another guest asks a host all the same", "[relay]") {
    Hosts cluster;
    cluster.add_host("host", "", "ring");
    cluster.add_guest("first", "host");
    Config config = named("second");
    config.relay_state = [] { return true; };
    cluster.add(config, "first");
    CHECK(cluster.add_host("joiner", "second")->joined_with == "ring");
}

TEST_CASE("a guest dials no member for the state that has never answered it", "[relay]") {
    Hosts cluster;
    const auto host = cluster.add_host("host", "", "ring");
    for (const char* const name : {"x", "y", "z"}) {
        cluster.add_host(name, "host");
        cluster.nodes.back().shutdown();
    }
    Config config = named("guest");
    config.relay_state = [] { return true; };
    config.disable_tcp_pings = true;
    cluster.add(config, "host");
    const Memberlist guest = cluster.nodes.back();
    const auto dialed = guest.stats().streams_dialed;
    host->state.clear();
    cluster.add_host("joiner", "guest");
    CHECK(guest.stats().streams_dialed - dialed == 1);  // the host
}

TEST_CASE("a host that restarts under a new name is not asked for the state that it lacks", "[relay]") {
    Hosts cluster;
    cluster.add_host("old", "", "ring");
    cluster.add_guest("guest", "old");
    const auto restarted = std::make_shared<Application>();
    Config config = named("new");
    config.advertise = cluster.nodes.front().bound_address();
    config.delegate = restarted;
    cluster.nodes.front().shutdown();
    cluster.add(config, "guest");
    CHECK(restarted->questions == 1);  // for its own join
}

TEST_CASE("nodes that join through a guest together cost its host one push/pull", "[relay]") {
    Hosts cluster;
    const auto host = cluster.add_host("host", "", "ring");
    cluster.add_guest("guest", "host");
    host->questions = 0;
    for (const char* const name : {"x", "y", "z"})
        CHECK(cluster.add_host(name, "guest")->joined_with == "ring");
    CHECK(host->questions == 1);
}

TEST_CASE("a state above limits.state_bytes is refused with the name of that limit") {
    Hosts cluster;
    cluster.add_host("host", "", std::string(std::size_t{3} << 20, 'x'));
    Config config = named("guest");
    config.limits.state_bytes = std::size_t{2} << 20;
    CHECK_THAT(cluster.network.create(config).value().join({"host"}).error().message(),
               Catch::Contains("limits.state_bytes"));
}

TEST_CASE("nodes that accept any label form a cluster while only some send one") {
    const bool accepts = GENERATE(false, true);
    Hosts cluster;
    for (const char* const label : {"", "mimir"}) {
        Config config = named(std::string("node-") + label);
        config.label = label;
        config.accept_any_label = accepts;
        config.disable_tcp_pings = true;
        cluster.add(config, "");
    }
    CHECK(cluster.nodes[0].join({"node-mimir"}).has_value() == accepts);
    cluster.network.run_for(1min);
    for (const Memberlist& node : cluster.nodes) CHECK(node.member_count() == (accepts ? 2U : 1U));
}

}  // namespace
}  // namespace memberlist::test::guest_test
