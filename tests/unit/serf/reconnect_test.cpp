// Serf finds its failed members again wherever Go does, but joins no other cluster for them.
#include "unit/serf/serf_cluster.hpp"

namespace memberlist::serf::reconnect_test {

TestNode create_at(Network& network, const std::string& name, const SocketAddress& address) {
    Config config = named(name);
    config.node.advertise = address;
    return create(network, config);
}

bool finds(Network& network, const TestNode& node, const std::string& other) {
    return network.run_until([&] { return status_of(node, other) == MemberStatus::alive; }, 5min);
}

TEST_CASE("Serf heals a partition between distant members, and without UDP") {
    Network network;
    SECTION("distant") { network.set_quality({.delay = 140ms}); }
    SECTION("without UDP") { network.set_quality({.loss = 1}); }
    const auto nodes = cluster(network, 2);
    network.partition({"n1"});
    network.run_for(3min);
    REQUIRE(status_of(nodes[0], "n1") == MemberStatus::failed);
    network.heal();
    CHECK(finds(network, nodes[0], "n1"));
}

TEST_CASE("joining a distant seed needs no second push/pull") {
    Network network;
    network.set_quality({.delay = 60ms});
    const auto nodes = cluster(network, 2);
    CHECK(nodes[1].serf.memberlist().stats().join_checks == 0);
}

TEST_CASE("Serf heals a long partition in which both sides have gained members") {
    Network network;
    const auto nodes = cluster(network, 2);
    TestNode left = create(network, named("left"));
    TestNode right = create(network, named("right"));
    network.partition({"n1", "right"});
    network.run_for(3min);
    REQUIRE(left.serf.join({"n0"}));
    REQUIRE(right.serf.join({"n1"}));
    network.heal();
    CHECK(finds(network, left, "right"));
}

TEST_CASE("Serf does not follow a failed member into another cluster") {
    Network network;
    auto nodes = cluster(network, 3);
    TestNode stranger = create(network, named("stranger"));
    const SocketAddress address = nodes[2].serf.memberlist().local_node().address;
    nodes[2].serf.shutdown();
    network.run_for(3min);
    nodes[2] = create_at(network, "n2", address);
    REQUIRE(nodes[2].serf.join({"stranger"}));
    CHECK_FALSE(finds(network, nodes[0], "stranger"));
}

TEST_CASE("Serf with a key or a label that it checks joins whoever replaces a failed member") {
    std::string warnings;
    Network network;
    Config config = named("guest");
    config.node.log = [&](const LogRecord& record) {
        if (record.level == LogLevel::warn) warnings += render(record);
    };
    bool joins = false;
    SECTION("a key") {
        config.node.secret_key = Bytes(16, 7);
        SECTION("that is enforced") { joins = true; }
        SECTION("that is being introduced") { config.node.gossip_verify_incoming = false; }
        SECTION("that is shared") { config.shares_key_or_label = true; }
    }
    SECTION("a label") {
        config.node.label = "shop";
        SECTION("that is checked") { joins = true; }
        SECTION("that is being changed") { config.node.accept_any_label = true; }
    }
    SECTION("neither") {}
    TestNode guest = create(network, config);
    config.node.name = "server";
    config.node.advertise = SocketAddress::parse("10.0.0.9:7946").value();
    TestNode server = create(network, config);
    REQUIRE(guest.serf.join({"server"}));
    server.serf.shutdown();
    network.run_for(3min);
    config.node.name = "replacement";
    server = create(network, config);
    CHECK(finds(network, guest, "replacement") == joins);
    CHECK((warnings.find("not joining the lost member server") == warnings.npos) == joins);
}

TEST_CASE("Serf stays apart from a cluster with the same key that gets a failed member's address") {
    Network network;
    const auto start = [&](const std::string& name, std::optional<SocketAddress> address = {}) {
        Config config = named(name);
        config.node.secret_key = Bytes(16, 7);
        if (address) config.node.advertise = *address;
        return create(network, config);
    };
    const TestNode ours = start("ours");
    TestNode heir = start("failed");
    const TestNode stranger = start("stranger");
    REQUIRE(heir.serf.join({"ours"}));
    const SocketAddress address = heir.serf.local_member().address;
    network.run_for(10s);
    heir.serf.shutdown();
    network.run_for(3min);
    // Under the same name, it is our member, which may have pruned us.
    const bool has_same_name = GENERATE(false, true);
    heir = start(has_same_name ? "failed" : "heir", address);
    REQUIRE(heir.serf.join({"stranger"}));
    CHECK(finds(network, ours, "stranger") == has_same_name);
}

TEST_CASE("Serf dials a failed member at every interval, until there is a reason to stop") {
    Network network;
    auto nodes = cluster(network, 2);
    const auto attempts_in = [&](Duration time) {
        const std::uint64_t before = nodes[0].serf.memberlist().stats().heal_attempts;
        network.run_for(time);
        return nodes[0].serf.memberlist().stats().heal_attempts - before;
    };
    const SocketAddress address = nodes[1].serf.memberlist().local_node().address;
    nodes[1].serf.shutdown();
    network.run_for(1min);
    CHECK(attempts_in(1h) == 120);
    SECTION("it is declared to have left") { REQUIRE(nodes[0].serf.remove_failed_node("n1")); }
    SECTION("we leave") { REQUIRE(nodes[0].serf.leave()); }
    SECTION("its time is over") { network.run_for(23h); }
    SECTION("a live member has its address") {
        nodes[1] = create_at(network, "heir", address);
        REQUIRE(nodes[1].serf.join({"n0"}));
    }
    CHECK(attempts_in(1h) == 0);
}

TEST_CASE("Serf never dials a failed member that it knows only from gossip") {
    Network network;
    auto nodes = cluster(network, 2);
    TestNode rumor = create(network, named("rumor"));
    REQUIRE(rumor.serf.join({"n0"}));
    rumor.serf.shutdown();
    network.run_for(1h);
    CHECK(status_of(nodes[1], "rumor") == MemberStatus::failed);
    CHECK(nodes[1].serf.memberlist().stats().heal_attempts == 0);
}

TEST_CASE("a stranger at a failed seed's address gets a warning, unless a check of the seeds will join it") {
    std::string warnings;
    Network network;
    const SocketAddress address = SocketAddress::parse("10.0.0.9:7946").value();
    TestNode seed = create_at(network, "seed", address);
    const TestNode other = create(network, named("other"));
    REQUIRE(seed.serf.join({"other"}));
    Config config = named("guest");
    config.node.log = [&](const LogRecord& record) {
        if (record.level == LogLevel::warn) warnings += render(record);
    };
    config.node.seed_rejoin_interval = 0s;
    bool warns = true;
    Config replacement = named("replacement");
    replacement.node.advertise = address;
    SECTION("the seed is an IP address") { config.node.seeds = {address.to_string()}; }
    SECTION("the seed is a host name") { config.node.seeds = {"seed"}; }
    SECTION("the address is no seed's") {
        config.node.seeds = {"other"};
        warns = false;
    }
    SECTION("the stranger has another label, so no join would help") {
        config.node.seeds = {address.to_string()};
        replacement.node.label = "other";
        warns = false;
    }
    SECTION("the seeds are checked") {
        config.node.seeds = {address.to_string()};
        config.node.seed_rejoin_interval = 5min;
        warns = false;
    }
    const TestNode guest = create(network, config);
    network.run_for(30s);
    seed.serf.shutdown();
    network.run_for(2min);
    seed = create(network, replacement);
    network.run_for(10min);
    const bool is_checked = config.node.seed_rejoin_interval > 0s;
    CHECK((status_of(guest, "replacement") == MemberStatus::alive) == is_checked);
    CHECK((warnings.find("'memberlist-agent join 10.0.0.9:7946'") != warnings.npos) == warns);
    CHECK((warnings.find("not joining") != warnings.npos) == warns);
}

}  // namespace memberlist::serf::reconnect_test
