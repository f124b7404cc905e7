// A node that starts with a snapshot uses everything that its last run knew.
#include "serf/core/snapshot.hpp"
#include "serf/running_serf.hpp"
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

TEST_CASE("a node that starts from another node's snapshot reports no earlier events") {
    Restarts r;
    const Texts seeds{Restarts::address("s")};
    TestNode seed = r.start(Restarts::without_snapshot("s"));
    const TestNode builder = r.start(r.with_snapshot("b", seeds));
    r.send(seed, "install");
    r.folder.write(r.folder.read("b"), "c");
    r.send(seed, "old");
    Config config = r.with_snapshot("c", GENERATE(false, true) ? seeds : Texts());
    config.replays_events = GENERATE(false, true);
    const TestNode clone = r.start(config);
    r.send(seed, "next");
    r.network.run_for(2min);
    CHECK(clone.notes->events == (config.replays_events ? Texts{"old x", "next x"} : Texts{"next x"}));
}

TEST_CASE("a snapshot that is rewritten after a leave still names its own node") {
    Restarts r;
    const TestNode seed = r.start(Restarts::without_snapshot("s"));
    TestNode a = r.start(r.with_snapshot("a", {Restarts::address("s")}));
    REQUIRE(a.serf.leave());
    const std::string text = RunningSerf::of(a.serf).look([](const Core& core) { return core.snapshot(); });
    CHECK(parse_snapshot(text, true).nodes.contains("a"));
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

TEST_CASE(
    "a rewritten snapshot keeps the failures of this run until the reconnect timeout, and no earlier one") {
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
    CHECK(r.snapshot("a").failed == std::map<std::string, std::string>{{"c", Restarts::address("c")}});
    r.network.run_for(12min);
    CHECK(r.snapshot("a").failed.empty());
}

TEST_CASE("the snapshot forgets earlier failures as soon as the node has a peer, but the node dials on") {
    Restarts r;
    r.folder.write("# answered: p\n# failed: p " + Restarts::address("p") + '\n', "a");
    TestNode a = r.start(r.with_snapshot("a"));
    r.network.run_for(10min);
    CHECK(r.snapshot("a").failed.size() == 1);
    TestNode b = create(r.network, Restarts::without_snapshot("b"));
    REQUIRE(b.serf.join({Restarts::address("a")}));
    r.network.run_for(100ms);
    CHECK(r.snapshot("a").failed.empty());
    CHECK(r.snapshot("a").nodes.contains("b"));
    const TestNode p = r.start(Restarts::without_snapshot("p"));
    CHECK(r.finds(a, "p", 5min));
}

TEST_CASE("a node that restarts within each reconnect timeout does not dial a failed member for ever") {
    Restarts r;
    const auto start = [&](Config config) {
        config.node.secret_key = Bytes(16, 7);
        config.reconnect_timeout = 10min;
        return r.start(std::move(config));
    };
    const TestNode server = start(Restarts::without_snapshot("s"));
    TestNode nightly = start(r.with_snapshot("n", {Restarts::address("s")}));
    start(Restarts::without_snapshot("p", {Restarts::address("n")})).serf.shutdown();
    const auto restart = [&] {
        r.network.run_for(5min);
        nightly.serf.shutdown();
        nightly = start(r.with_snapshot("n"));
    };
    for (int night = 0; night < 4; ++night) restart();
    Config foreign = Restarts::without_snapshot("p");
    foreign.node.name = "staging";
    const TestNode staging = start(foreign);
    restart();
    CHECK(status_of(server, "n") == MemberStatus::alive);
    CHECK_FALSE(r.finds(server, "staging", 5min));
}

TEST_CASE("a node with company dials previous members once, and failed ones again") {
    Restarts r;
    const std::string known = Restarts::address("s");
    const bool has_failed_member = GENERATE(false, true);
    r.folder.write("alive: s " + known + "\nalive: renamed " + known +
                       "\nalive: missing 10.9.0.2:1\n# failed: invented 10.9.0.4:1\n" +
                       (has_failed_member ? "# answered: lost\n# failed: lost 10.9.0.3:1\n" : ""),
                   "a");
    const TestNode seed = r.start(Restarts::without_snapshot("s"));
    TestNode a = r.start(r.with_snapshot("a", {known}));
    r.network.run_for(10min);
    const std::uint64_t attempts = a.serf.memberlist().stats().heal_attempts;
    CHECK((has_failed_member ? attempts > 20 : attempts == 1));
}

TEST_CASE("a node that has only its snapshot returns to a cluster that has grown and forgotten it") {
    Restarts r;
    r.folder.write("alive: b " + Restarts::address("b") + '\n', "a");
    const TestNode b = r.start(Restarts::without_snapshot("b"));
    const TestNode newcomer = r.start(Restarts::without_snapshot("c", {Restarts::address("b")}));
    CHECK(r.finds(create(r.network, r.with_snapshot("a")), "c", 1s));
}

TEST_CASE("nodes that restart in two waves unite, although the first has gained a member") {
    Restarts r;
    r.folder.write("# answered: b\nalive: b " + Restarts::address("b") + '\n', "a");
    r.folder.write("# answered: a\nalive: a " + Restarts::address("a") + '\n', "b");
    const TestNode a = r.start(r.with_snapshot("a"));
    const TestNode newcomer = r.start(Restarts::without_snapshot("x", {Restarts::address("a")}));
    r.network.run_for(1h);
    const TestNode seed = r.start(Restarts::without_snapshot("s"));
    CHECK(r.finds(r.start(r.with_snapshot("b", {Restarts::address("s")})), "x", 1s));
}

TEST_CASE("a restarted node takes no stranger while a dial to its own cluster is open") {
    Restarts r;
    r.folder.write("alive: b " + Restarts::address("b") + "\nalive: c " + Restarts::address("x") + '\n', "a");
    const TestNode b = r.start(Restarts::without_snapshot("b"));
    const TestNode stranger = r.start(Restarts::without_snapshot("x"));
    const TestNode a = create(r.network, r.with_snapshot("a"));
    r.network.set_quality("a", "b", {.delay = 2s});
    CHECK(r.finds(a, "b", 20s));
    CHECK(status_of(a, "x") == MemberStatus::none);
}

TEST_CASE("a node that stays alone dials its previous members again at most ten times a second") {
    Restarts r;
    r.start(Restarts::without_snapshot("b")).serf.shutdown();  // its host refuses dials
    std::string lines;
    for (int i = 0; i < 500; ++i)
        lines += "alive: " + std::to_string(i) + ' ' + Restarts::address("b") + '\n';
    r.folder.write(lines, "a");
    const std::uint64_t attempts = r.start(r.with_snapshot("a")).serf.memberlist().stats().heal_attempts;
    CHECK(attempts > 500);
    CHECK(attempts <= 600);
}

}  // namespace memberlist::serf::restart_test
