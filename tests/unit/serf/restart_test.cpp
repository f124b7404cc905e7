// A node that starts with a snapshot uses everything that its last run knew.
#include "serf/previous_members.hpp"
#include "unit/serf/serf_cluster.hpp"
#include "unit/serf/snapshot_folder.hpp"

namespace memberlist::serf::restart_test {

using Texts = std::vector<std::string>;

// Nodes with one-letter names, each always at the same address.
struct Restarts {
    static std::string address(const std::string& name) {
        return "10.1.0." + std::to_string(int{name.front()}) + ":7946";
    }
    static Config without_snapshot(const std::string& name, Texts seeds = {}) {
        Config config = named(name);
        config.node.advertise = SocketAddress::parse(address(name)).value();
        config.node.seeds = std::move(seeds);
        return config;
    }
    Config with_snapshot(const std::string& name, Texts seeds = {}) const {
        Config config = without_snapshot(name, std::move(seeds));
        config.snapshot = folder.path(name);
        return config;
    }
    // Starts a node and lets ten seconds pass.
    TestNode start(Config config) {
        TestNode node = create(network, std::move(config));
        network.run_for(10s);
        return node;
    }
    void send(TestNode& node, const std::string& event) {
        REQUIRE(node.serf.user_event(event, as_bytes("x"), false));
        network.run_for(10s);
    }
    bool finds(const TestNode& node, const std::string& other, Duration limit) {
        return network.run_until([&] { return status_of(node, other) == MemberStatus::alive; }, limit);
    }
    Snapshot snapshot(const std::string& name) const { return parse_snapshot(folder.read(name), false); }

    const SnapshotFolder folder;
    Network network;
};

TEST_CASE("nodes whose seed was retired find each other through their snapshots") {
    Restarts r;
    const Texts seeds{Restarts::address("s")};
    TestNode seed = r.start(Restarts::without_snapshot("s"));
    TestNode a = r.start(r.with_snapshot("a", seeds));
    TestNode b = r.start(r.with_snapshot("b", seeds));
    REQUIRE(seed.serf.leave());
    for (TestNode* const node : {&seed, &a, &b}) node->serf.shutdown();
    a = r.start(r.with_snapshot("a", seeds));
    b = r.start(r.with_snapshot("b", seeds));
    CHECK(status_of(a, "b") == MemberStatus::alive);
}

TEST_CASE("a node joins its previous members although its seed answers") {
    Restarts r;
    r.folder.write("alive: b " + Restarts::address("b") + '\n', "a");
    const TestNode seed = r.start(Restarts::without_snapshot("s"));
    const TestNode b = r.start(Restarts::without_snapshot("b"));
    const TestNode a = r.start(r.with_snapshot("a", {Restarts::address("s")}));
    CHECK(status_of(seed, "b") == MemberStatus::alive);
}

TEST_CASE("previous members that do not answer do not keep a node from its seed") {
    Restarts r;
    std::string lines;
    for (int i = 1; i < 250; ++i)
        lines += "alive: " + std::to_string(i) + " 10.9.0." + std::to_string(i) + ":1\n";
    r.folder.write(lines, "a");
    const TestNode a = r.start(r.with_snapshot("a", {Restarts::address("s")}));
    const TestNode seed = r.start(Restarts::without_snapshot("s"));
    CHECK(r.finds(a, "s", 30s));
}

TEST_CASE("a restarted node reports the events that it missed, and no others") {
    for (const bool has_seed : {false, true}) {
        for (const std::string earlier : {"none", "before its first join", "seen"}) {
            CAPTURE(has_seed, earlier);
            Restarts r;
            const Texts seeds{Restarts::address("s")};
            TestNode seed = r.start(Restarts::without_snapshot("s"));
            if (earlier == "before its first join") r.send(seed, "old");
            TestNode a = r.start(r.with_snapshot("a", seeds));
            if (earlier == "seen") r.send(seed, "old");
            a.serf.shutdown();
            r.send(seed, "missed");
            r.network.run_for(1min);
            a = r.start(r.with_snapshot("a", has_seed ? seeds : Texts()));
            CHECK(a.notes->events == Texts{"missed x"});
        }
    }
}

TEST_CASE("with seeds and a snapshot that has no event clock, a node reports no earlier events") {
    Restarts r;
    TestNode seed = r.start(Restarts::without_snapshot("s"));
    r.send(seed, "old");
    r.folder.write("alive: s " + Restarts::address("s") + '\n', "a");
    CHECK(r.start(r.with_snapshot("a", {Restarts::address("s")})).notes->events.empty());
}

TEST_CASE("a node that left keeps its clocks, and reports no event twice") {
    Restarts r;
    TestNode seed = r.start(Restarts::without_snapshot("s"));
    Config config = r.with_snapshot("a", {Restarts::address("s")});
    config.replays_events = true;
    TestNode a = r.start(config);
    r.send(seed, "old");
    REQUIRE(seed.serf.query("question", {}));
    a.serf.start_leave([](std::error_code) {});
    r.send(a, "while-leaving");
    REQUIRE(a.notes->events.size() == 2);
    a.serf.shutdown();
    CHECK(r.snapshot("a").nodes.empty());
    CHECK(r.snapshot("a").clocks.query_clock == 1);
    r.send(seed, "missed");
    CHECK(r.start(config).notes->events == Texts{"missed x"});
}

TEST_CASE("clocks from before a leave hide nothing in a cluster that began anew") {
    Restarts r;
    const std::string clocks = "event-clock: 5000\nquery-clock: 5000\n";
    const std::string self = "alive: a " + Restarts::address("a") + '\n';
    SECTION("written before the leave") { r.folder.write(self + clocks + "leave\n", "a"); }
    SECTION("written during the leave") { r.folder.write(self + "leave\n" + clocks, "a"); }
    SECTION("followed by a run without events") { r.folder.write(clocks + "leave\n" + self, "a"); }
    const Texts seeds{Restarts::address("s")};
    const TestNode seed = r.start(Restarts::without_snapshot("s"));
    TestNode sender = r.start(Restarts::without_snapshot("b", seeds));
    TestNode a = create(r.network, r.with_snapshot("a", seeds));
    REQUIRE(r.finds(sender, "a", 10s));
    REQUIRE(sender.serf.query("question", {}));
    r.send(sender, "new");
    CHECK(seed.notes->events == Texts{"new x"});
    CHECK(a.notes->events == Texts{"new x"});
    CHECK(a.notes->queries.size() == 1);
    a.serf.shutdown();
    r.send(sender, "missed");
    CHECK(r.start(r.with_snapshot("a", seeds)).notes->events == Texts{"missed x"});
}

TEST_CASE("a node that has only its snapshot does not merge the clusters at its members' addresses") {
    Restarts r;
    const std::string first = GENERATE("b", "renamed");
    r.folder.write(
        "alive: " + first + ' ' + Restarts::address("b") + "\nalive: c " + Restarts::address("x") + '\n',
        "a");
    const TestNode b = r.start(Restarts::without_snapshot("b"));
    const TestNode stranger = r.start(Restarts::without_snapshot("x"));
    const TestNode a = r.start(r.with_snapshot("a"));
    CHECK_FALSE(r.finds(b, "x", 5min));
    CHECK(a.serf.members().size() == 2);
    if (first == "b") CHECK(status_of(a, "b") == MemberStatus::alive);
}

TEST_CASE("the last survivor of an outage finds each failed member, but none that left") {
    Restarts r;
    TestNode a = r.start(r.with_snapshot("a"));
    std::vector<TestNode> others;
    for (const char* const name : {"b", "c", "d", "e"})
        others.push_back(r.start(Restarts::without_snapshot(name, {Restarts::address("a")})));
    r.network.run_for(1min);
    REQUIRE(others[2].serf.leave());
    for (TestNode& other : others) other.serf.shutdown();
    r.network.run_for(2min);
    REQUIRE(a.serf.remove_failed_node("e"));
    r.network.run_for(1s);
    a.serf.shutdown();
    SECTION("as the snapshot was written") {}
    SECTION("after the snapshot was rewritten") {
        r.folder.write(r.folder.read("a") + std::string(200'000, ' ') + '\n', "a");
    }
    a = r.start(r.with_snapshot("a"));
    CHECK(r.folder.read("a").size() < 10'000);
    CHECK(r.snapshot("a").failed.size() == 2);
    for (const char* const name : {"b", "d", "e"})
        others.push_back(r.start(Restarts::without_snapshot(name)));
    CHECK(r.finds(a, "b", 1min));
    r.network.run_for(10min);
    others.push_back(r.start(Restarts::without_snapshot("c")));
    CHECK(r.finds(a, "c", 10min));
    CHECK(a.serf.members().size() == 3);
}

TEST_CASE("a node does not fetch back a member that left while it was down") {
    Restarts r;
    const Texts seeds{Restarts::address("s")};
    const TestNode seed = r.start(Restarts::without_snapshot("s"));
    TestNode a = r.start(r.with_snapshot("a", seeds));
    TestNode b = r.start(Restarts::without_snapshot("b", seeds));
    a.serf.shutdown();
    REQUIRE(b.serf.leave());
    b.serf.shutdown();
    r.network.run_for(5min);
    b = r.start(Restarts::without_snapshot("b"));
    a = r.start(r.with_snapshot("a", seeds));
    CHECK_FALSE(r.finds(a, "b", 5min));
    CHECK_FALSE(r.snapshot("a").nodes.contains("b"));
}

TEST_CASE("a failed member of the last run is given up when it is declared to have left") {
    Restarts r;
    r.folder.write("# answered: b\n# failed: b " + Restarts::address("b") + '\n', "a");
    TestNode a = r.start(r.with_snapshot("a"));
    REQUIRE(a.serf.remove_failed_node("b"));
    const TestNode b = r.start(Restarts::without_snapshot("b"));
    CHECK_FALSE(r.finds(a, "b", 10min));
    CHECK(r.snapshot("a").failed.empty());
}

TEST_CASE("a node does not join a stranger at the address of a failed member") {
    Restarts r;
    r.folder.write("# answered: b\nnot-alive: b\n# failed: b " + Restarts::address("x") + '\n', "a");
    const TestNode stranger = r.start(Restarts::without_snapshot("x"));
    const TestNode a = r.start(r.with_snapshot("a"));
    CHECK_FALSE(r.finds(a, "x", 5min));
}

TEST_CASE("failed members stay in a rewritten snapshot until the reconnect timeout") {
    Restarts r;
    r.folder.write("# answered: p\n# failed: p " + Restarts::address("p") + '\n', "a");
    Config config = r.with_snapshot("a");
    config.reconnect_timeout = 10min;
    TestNode a = r.start(config);
    const TestNode b = r.start(Restarts::without_snapshot("b", {Restarts::address("a")}));
    r.start(Restarts::without_snapshot("c", {Restarts::address("a")})).serf.shutdown();
    r.network.run_for(1min);
    const std::size_t before = r.folder.read("a").size();
    for (int i = 0; i < 9'000; ++i) {
        REQUIRE(a.serf.user_event("e", {}, false));
        r.network.run_for(1ms);
    }
    CHECK(r.folder.read("a").size() < before + 100'000);
    CHECK(r.snapshot("a").failed.size() == 2);
    r.network.run_for(12min);
    CHECK(r.snapshot("a").failed.empty());
}

TEST_CASE("a node with company dials previous members once, and failed ones again") {
    const Snapshot snapshot = parse_snapshot(
        "alive: known 10.0.0.1:1\nalive: renamed 10.0.0.1:1\nalive: missing 10.0.0.2:1\n"
        "# answered: lost\n# failed: lost 10.0.0.3:1\n# failed: invented 10.0.0.4:1\n",
        false);
    MemberTable known;
    for (const char* const name : {"us", "known"}) {
        KnownMember member;
        member.name = name;
        member.address = SocketAddress::parse("10.0.0.1:1").value();
        known.add(member);
    }
    PreviousMembers previous(snapshot, "us", 24h, Rng(1));
    Texts dialed;
    for (int i = 0; i < 100; ++i) {
        for (const SnapshotMember& member : previous.next({}, known, {}).to_dial)
            dialed.push_back(member.name);
    }
    REQUIRE(dialed.size() > 10);
    Texts expected{"lost", "missing", "invented"};
    expected.resize(dialed.size(), "lost");
    CHECK(dialed == expected);
}

}  // namespace memberlist::serf::restart_test
