#include "unit/serf/serf_cluster.hpp"

using namespace memberlist::serf;
using Names = std::vector<std::string>;

TEST_CASE("Serf's presets have the timing of memberlist's") {
    const auto timing = [](const memberlist::Config& c) {
        return std::vector<std::int64_t>{c.probe_interval / 1ms,
                                         c.probe_timeout / 1ms,
                                         c.gossip_interval / 1ms,
                                         c.gossip_to_the_dead_time / 1s,
                                         c.push_pull_interval / 1s,
                                         c.tcp_timeout / 1s,
                                         c.indirect_checks,
                                         c.suspicion_mult,
                                         c.gossip_nodes,
                                         c.retransmit_mult};
    };
    CHECK(timing(Config::lan().node) == timing(memberlist::Config::lan()));
    CHECK(timing(Config::wan().node) == timing(memberlist::Config::wan()));
    CHECK(timing(Config::local().node) == timing(memberlist::Config::local()));
}

TEST_CASE("members see each other's tags, and every change of them") {
    Network network;
    Config config = named("web");
    config.tags = {{"role", "web"}};
    const TestNode web = create(network, config);
    TestNode other = create(network, named("other"));
    REQUIRE(other.serf.join({"web"}));
    CHECK(other.serf.find_member("web")->tags == Tags{{"role", "web"}});
    TestNode mutable_web = web;
    REQUIRE(mutable_web.serf.set_tags({{"role", "db"}, {"size", "xl"}}));
    network.run_for(1s);
    CHECK(other.serf.find_member("web")->tags == Tags{{"role", "db"}, {"size", "xl"}});
    CHECK(other.notes->members == Names{"member-join other", "member-join web", "member-update web"});
    CHECK(mutable_web.serf.set_tags({{"role", std::string(600, 'x')}}).error().code ==
          Errc::message_too_large);
    CHECK(web.serf.tags().at("role") == "db");
}

TEST_CASE("the error for tags that are too large names their size and the limit") {
    Network network;
    TestNode node = create(network, named("web"));
    const auto set = node.serf.set_tags({{"role", std::string(600, 'x')}});
    REQUIRE(!set);
    CHECK(set.error().detail == "the tags take 610 bytes, must take at most 512");
}

TEST_CASE("a member that leaves has left, and one that stops has failed") {
    Network network;
    auto nodes = cluster(network, 4);
    REQUIRE(nodes[1].serf.leave());
    nodes[1].serf.shutdown();
    nodes[2].serf.shutdown();
    network.run_for(30s);
    for (const std::size_t i : {0U, 3U}) {
        CHECK(status_of(nodes[i], "n1") == MemberStatus::left);
        CHECK(status_of(nodes[i], "n2") == MemberStatus::failed);
        const Names& told = nodes[i].notes->members;
        CHECK(std::count(told.begin(), told.end(), "member-leave n1") == 1);
        CHECK(std::count(told.begin(), told.end(), "member-failed n1") == 0);
        CHECK(std::count(told.begin(), told.end(), "member-failed n2") == 1);
    }
}

TEST_CASE("in a small cluster, nobody takes a leave for a failure, whomever gossip misses", "[long]") {
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
        INFO(seed);
        Network network(seed);
        auto nodes = cluster(network, 9, 2min);
        REQUIRE(nodes[1].serf.leave());
        nodes[1].serf.shutdown();
        network.run_for(5s);
        for (const TestNode& node : nodes) {
            const Names& told = node.notes->members;
            CHECK(std::count(told.begin(), told.end(), "member-failed n1") == 0);
        }
    }
}

TEST_CASE("in a small cluster that loses packets, few members take a leave for a failure", "[long]") {
    int mistaken = 0;
    for (std::uint64_t seed = 1; seed <= 200; ++seed) {
        Network network(seed);
        std::vector<TestNode> nodes;
        for (int i = 0; i < 6; ++i) {
            Config config = named("n" + std::to_string(i));
            config.node.retransmit_mult = 2;  // as with local timing
            nodes.push_back(create(network, config));
            if (i > 0) REQUIRE(nodes.back().serf.join({"n0"}));
        }
        network.run_for(5s);
        network.set_quality({.loss = 0.1});
        REQUIRE(nodes[1].serf.leave());
        for (const TestNode& node : nodes) {
            if (std::ranges::count(node.notes->members, "member-failed n1") > 0) ++mistaken;
        }
    }
    CHECK(mistaken < 50);  // of 1,000
}

TEST_CASE("a leave ends as one, however long its packets are lost at first") {
    for (auto outage = 0ms; outage < 3s; outage += 50ms) {
        INFO(outage.count());
        Network network;
        auto nodes = cluster(network, 2, 10s);
        bool has_left = false;
        network.set_quality("n1", "n0", {.loss = 1});
        nodes[1].serf.start_leave([&](std::error_code) { has_left = true; });
        network.run_for(outage);
        network.set_quality("n1", "n0", {});
        REQUIRE(network.run_until([&] { return has_left; }, 30s));
        CHECK(status_of(nodes[0], "n1") == MemberStatus::left);
    }
}

TEST_CASE("a leave costs a push/pull only to hand over events that are still queued") {
    const std::size_t events = GENERATE(0U, 100U);
    Network network;
    auto nodes = cluster(network, 2, 10s);
    const auto before = nodes[1].serf.memberlist().stats().streams_dialed;
    for (std::size_t i = 0; i < events; ++i)
        REQUIRE(nodes[1].serf.user_event("e" + std::to_string(i), memberlist::Bytes(400)));
    REQUIRE(nodes[1].serf.leave());
    CHECK(nodes[1].serf.memberlist().stats().streams_dialed - before == (events > 0 ? 1U : 0U));
    nodes[1].serf.shutdown();
    network.run_for(5s);
    CHECK(nodes[0].notes->events.size() == events);
}

TEST_CASE("members come back under their names after they left or failed, and stay") {
    Network network;
    auto nodes = cluster(network, 4);
    REQUIRE(nodes[1].serf.leave());
    nodes[1].serf.shutdown();
    nodes[2].serf.shutdown();
    network.run_for(30s);
    for (const std::size_t i : {1U, 2U}) {
        Config config = named("n" + std::to_string(i));
        config.node.advertise = nodes[i].serf.memberlist().bound_address();
        nodes[i] = create(network, config);
        REQUIRE(nodes[i].serf.join({i == 1 ? "n0" : "n3"}));
    }
    network.run_for(60s);
    for (const TestNode& node : nodes) {
        for (const std::string name : {"n0", "n1", "n2", "n3"})
            CHECK(status_of(node, name) == MemberStatus::alive);
    }
}

TEST_CASE("a member that failed can be declared to have left, and be forgotten") {
    Network network;
    auto nodes = cluster(network, 4);
    nodes[2].serf.shutdown();
    nodes[3].serf.shutdown();
    network.run_for(30s);
    REQUIRE(nodes[0].serf.remove_failed_node("n2"));
    REQUIRE(nodes[0].serf.remove_failed_node("n3", true));
    network.run_for(1s);
    for (const std::size_t i : {0U, 1U}) {
        CHECK(status_of(nodes[i], "n2") == MemberStatus::left);
        CHECK(status_of(nodes[i], "n3") == MemberStatus::none);
        CHECK(nodes[i].notes->members.back() == "member-reap n3");
    }
}

TEST_CASE("the halves of a cluster find each other again, long after memberlist has forgotten the others") {
    Network network;
    auto nodes = cluster(network, 4);
    network.run_for(1min);  // until each has answered each
    network.partition({"n2", "n3"});
    network.run_for(10min);
    CHECK(status_of(nodes[0], "n2") == MemberStatus::failed);
    network.heal();
    network.run_for(5min);
    for (const TestNode& node : nodes) {
        for (const std::string name : {"n0", "n1", "n2", "n3"})
            CHECK(status_of(node, name) == MemberStatus::alive);
    }
}

TEST_CASE("two nodes find each other again after a partition that began right after the join") {
    Network network;
    const TestNode seed = create(network, named("seed"));
    TestNode joiner = create(network, named("joiner"));
    REQUIRE(joiner.serf.join({"seed"}));
    network.partition({"joiner"});
    network.run_for(10min);
    REQUIRE(status_of(seed, "joiner") == MemberStatus::failed);
    network.heal();
    network.run_for(5min);
    CHECK(status_of(seed, "joiner") == MemberStatus::alive);
    CHECK(status_of(joiner, "seed") == MemberStatus::alive);
}

TEST_CASE("a node that gets the address of a failed member is not drawn into its cluster") {
    Network network;
    auto nodes = cluster(network, 2);
    network.run_for(1min);
    Config config = named("stranger");
    config.node.advertise = nodes[1].serf.memberlist().bound_address();
    nodes[1].serf.shutdown();
    network.run_for(1min);
    const TestNode stranger = create(network, std::move(config));
    network.run_for(10min);
    CHECK(stranger.serf.members().size() == 1);
    CHECK(status_of(nodes[0], "n1") == MemberStatus::failed);
    CHECK(status_of(nodes[0], "stranger") == MemberStatus::none);
}

TEST_CASE("a member that is there refutes that it has left") {
    Network network;
    auto nodes = cluster(network, 3);
    REQUIRE(nodes[0].serf.remove_failed_node("n2"));
    network.run_for(5s);
    for (const TestNode& node : nodes) CHECK(status_of(node, "n2") == MemberStatus::alive);
}

TEST_CASE("a user event reaches every member once") {
    Network network;
    network.set_quality({.loss = 0.1, .duplication = 0.1});
    auto nodes = cluster(network, 8, 2min);
    REQUIRE(nodes[3].serf.user_event("deploy", as_bytes("v1")));
    REQUIRE(nodes[5].serf.user_event("deploy", as_bytes("v2")));
    network.run_for(60s);
    for (TestNode& node : nodes) {
        std::sort(node.notes->events.begin(), node.notes->events.end());
        CHECK(node.notes->events == Names{"deploy v1", "deploy v2"});
    }
    CHECK(nodes[0].serf.user_event("x", Bytes(512)).error().code == Errc::message_too_large);
}

TEST_CASE("a new member hears of earlier events only if it asks for them") {
    Network network;
    auto nodes = cluster(network, 2);
    REQUIRE(nodes[0].serf.user_event("deploy", as_bytes("v1")));
    network.run_for(5s);
    const auto newcomer = [&](const std::string& name, Names seeds, bool replays_events) {
        Config config = named(name);
        config.node.seeds = std::move(seeds);
        config.replays_events = replays_events;
        return create(network, std::move(config));
    };
    const TestNode curious = newcomer("curious", {"n0"}, true);
    const TestNode busy = newcomer("busy", {"n0"}, false);
    // The application joins, and says each time what it wants.
    TestNode curious_later = newcomer("curious-later", {"nobody"}, false);
    TestNode busy_later = newcomer("busy-later", {}, true);
    REQUIRE(curious_later.serf.join({"n0"}, memberlist::no_timeout, Replay::all));
    REQUIRE(busy_later.serf.join({"n0"}));
    network.run_for(60s);
    for (const TestNode& node : {curious, curious_later}) CHECK(node.notes->events == Names{"deploy v1"});
    for (const TestNode& node : {busy, busy_later}) {
        CHECK(node.notes->events.empty());
        CHECK(node.serf.members().size() == 6);
    }
}

TEST_CASE("a node is ready once it has joined, and its first event then arrives") {
    Network network;
    Config config = named("early");
    config.node.seeds = {"n0"};
    TestNode early = create(network, std::move(config));
    CHECK(early.serf.wait_until_ready(20s).error().code == Errc::timed_out);

    // More events than a member remembers, so one with the newcomer's own clock would be too old.
    TestNode seed = create(network, named("n0"));
    for (int i = 0; i < 600; ++i) REQUIRE(seed.serf.user_event("old", as_bytes("")));
    REQUIRE(early.serf.wait_until_ready());
    CHECK(status_of(early, "n0") == MemberStatus::alive);
    REQUIRE(early.serf.user_event("deploy", as_bytes("v1")));
    network.run_for(5s);
    CHECK(std::ranges::count(seed.notes->events, "deploy v1") == 1);
}

TEST_CASE("a node whose seed is down is ready once a member joins it, and its first event then arrives") {
    Network network;
    Config config = named("early");
    config.node.seeds = {"absent"};
    TestNode early = create(network, std::move(config));
    TestNode member = create(network, named("n0"));
    for (int i = 0; i < 600; ++i) REQUIRE(member.serf.user_event("old", as_bytes("")));
    REQUIRE_FALSE(early.serf.wait_until_ready(20s));

    REQUIRE(member.serf.join({"early"}));
    REQUIRE(early.serf.wait_until_ready(1s));
    REQUIRE(early.serf.user_event("deploy", as_bytes("v1")));
    network.run_for(5s);
    CHECK(std::ranges::count(member.notes->events, "deploy v1") == 1);
}

TEST_CASE("a node that is among its own seeds founds the cluster") {
    Network network;
    Config config = named("founder");
    config.node.seeds = {"founder", "absent"};
    TestNode founder = create(network, std::move(config));
    CHECK(founder.serf.wait_until_ready(20s));
    CHECK(founder.serf.members().size() == 1);
}

TEST_CASE("a query is answered by the members that it asks") {
    Network network;
    auto nodes = cluster(network, 5);
    REQUIRE(nodes[2].serf.set_tags({{"role", "database"}}));
    REQUIRE(nodes[4].serf.set_tags({{"role", "data"}}));
    network.run_for(1s);
    std::map<std::string, Bytes> answers;
    std::size_t acks = 0;
    bool is_over = false;
    REQUIRE(nodes[0].serf.start_query("load", as_bytes("now"),
                                      {.nodes = {}, .tags = {{"role", "^data"}}, .wants_acks = true},
                                      [&](const QueryReply& reply) {
                                          if (reply.kind == QueryReply::Kind::ack) ++acks;
                                          if (reply.kind == QueryReply::Kind::answer)
                                              answers[reply.from] = reply.payload;
                                          if (reply.kind == QueryReply::Kind::end) is_over = true;
                                      }));
    network.run_for(1s);
    for (const std::size_t i : {2U, 4U}) {
        REQUIRE(nodes[i].notes->queries.size() == 1);
        const Query& query = nodes[i].notes->queries.front();
        CHECK(query.source == "n0");
        CHECK(nodes[i].serf.respond(query, as_bytes("0.5")));
        CHECK(nodes[i].serf.respond(query, as_bytes("0.6")).error().code == Errc::timed_out);
    }
    CHECK(nodes[1].notes->queries.empty());
    network.run_for(10s);
    CHECK(acks == 2);
    CHECK(answers == std::map<std::string, Bytes>{{"n2", to_bytes("0.5")}, {"n4", to_bytes("0.5")}});
    CHECK(is_over);
}

TEST_CASE("all members acknowledge a query, also where packets are lost if others relay") {
    Network network;
    auto nodes = cluster(network, 5);
    network.set_quality({.loss = 0.2});
    std::size_t acks = 0;
    for (int round = 0; round < 20; ++round) {
        const auto replies = nodes[0].serf.query(
            "_serf_ping", {}, {.nodes = {}, .tags = {}, .wants_acks = true, .relay_factor = 3});
        REQUIRE(replies);
        acks += replies->acks.size();
    }
    CHECK(acks >= 95);
    CHECK(nodes[0].serf.query("_serf_conflict").error().code == Errc::invalid_argument);
}

TEST_CASE("a node learns who lists it") {
    Network network;
    auto nodes = cluster(network, 3);
    const auto recognition = nodes[0].serf.recognition();
    REQUIRE(recognition);
    CHECK(recognition->by == std::vector<std::string>{"n1", "n2"});
    CHECK(recognition->not_by.empty());
}

TEST_CASE("a node can ask some of the members whether they list it") {
    Network network;
    auto nodes = cluster(network, 3);
    REQUIRE(nodes[2].serf.set_tags({{"role", "server"}}));
    network.run_for(1s);
    const auto recognition = nodes[0].serf.recognition({.nodes = {}, .tags = {{"role", "^server$"}}});
    REQUIRE(recognition);
    CHECK(recognition->by == std::vector<std::string>{"n2"});
}

TEST_CASE("the cluster's keys are changed through one member") {
    Network network;
    const Bytes first(32, 1);
    const Bytes second(16, 2);
    std::vector<TestNode> nodes;
    for (int i = 0; i < 3; ++i) {
        Config config = named("n" + std::to_string(i));
        config.node.secret_key = first;
        nodes.push_back(create(network, config));
        if (i > 0) REQUIRE(nodes.back().serf.join({"n0"}));
    }
    network.run_for(5s);
    CHECK(nodes[1].serf.install_key(second)->is_complete());
    CHECK(nodes[1].serf.use_key(second)->is_complete());
    const auto refused = nodes[1].serf.remove_key(second);
    CHECK(refused.error().detail ==
          "remove-key is incomplete: 0 of 3 members reported success; refused by n0, n1, n2: "
          "removing the primary key is not allowed");
    CHECK(nodes[1].serf.remove_key(first)->is_complete());
    const auto keys = nodes[0].serf.list_keys();
    CHECK(keys->keys == std::map<std::string, std::size_t>{{"AgICAgICAgICAgICAgICAg==", 3}});
    CHECK(keys->primary == keys->keys);
}

TEST_CASE("of two nodes with one name, the one that the majority knows keeps it") {
    Network network;
    auto nodes = cluster(network, 4);
    TestNode impostor = create(network, named("n1"));
    static_cast<void>(impostor.serf.join({"n0"}));
    network.run_for(60s);
    CHECK(impostor.notes->lost_name);
    CHECK_FALSE(nodes[1].notes->lost_name);
    CHECK(status_of(nodes[0], "n1") == MemberStatus::alive);
}

TEST_CASE("a node keeps its name if the node that the others know by it does not exist any more") {
    Network network;
    auto nodes = cluster(network, 4);
    network.run_for(10s);
    nodes[1].serf.shutdown();
    TestNode returned = create(network, named("n1"));  // at another address
    static_cast<void>(returned.serf.join({"n0"}));
    network.run_for(60s);
    CHECK_FALSE(returned.notes->lost_name);
}

TEST_CASE("a vote takes its time even if it began before create() returned") {
    Network network;
    auto nodes = cluster(network, 4);
    network.run_for(1min);
    bool lost_name = false;
    Config config = named("n1");
    config.node.seeds = {"n0"};
    config.on_event = [&](const Event& event) { lost_name |= std::holds_alternative<NameLost>(event); };
    config.node.random_seed = network.next_seed();
    const auto impostor = Serf::create(std::move(config), [&](::memberlist::Config node) {
        auto created = network.create(std::move(node));
        network.run_for(1s);
        return created;
    });
    REQUIRE(impostor);
    network.run_for(1s);
    CHECK_FALSE(lost_name);
    network.run_for(60s);
    CHECK(lost_name);
}

TEST_CASE("after shutdown, every operation ends at once") {
    Network network;
    auto nodes = cluster(network, 2);
    Serf& serf = nodes[0].serf;
    bool is_over = false;
    REQUIRE(serf.start_query(
        "open", {}, {}, [&](const QueryReply& reply) { is_over = reply.kind == QueryReply::Kind::end; }));
    serf.shutdown();
    CHECK(is_over);
    CHECK(serf.leave().error().code == Errc::shutting_down);
    CHECK(serf.remove_failed_node("n1").error().code == Errc::shutting_down);
    CHECK(serf.set_tags({}).error().code == Errc::shutting_down);
    CHECK(serf.query("late").error().code == Errc::shutting_down);
    CHECK(serf.list_keys().error().code == Errc::shutting_down);
    CHECK(serf.user_event("late").error().code == Errc::shutting_down);
    CHECK(serf.join({"n1"}).error().code == Errc::shutting_down);
    CHECK(serf.members().size() == 2);
}

TEST_CASE("a callback may use its node from the first event on, and stop it") {
    Network network;
    Config config = named("a");
    std::size_t members = 0;
    config.on_event = [&](Serf& serf, const Event&) {
        members = serf.members().size() + serf.memberlist().member_count();
        CHECK(serf.user_event("hello"));
        serf.shutdown();
    };
    config.node.random_seed = network.next_seed();
    const auto serf =
        Serf::create(config, [&](::memberlist::Config node) { return network.create(std::move(node)); });
    REQUIRE(serf);
    network.run_for(1s);
    CHECK(members == 2);
}

TEST_CASE("a blocking call from a callback says what to use instead") {
    Network network;
    TestNode node = create(network, named("a"));
    std::string refusal;
    node.serf.start_join({}, {}, [&](std::error_code, const ::memberlist::JoinSummary&) {
        refusal = node.serf.leave().error().message();
    });
    network.run_for(1s);
    CHECK(refusal ==
          "a blocking call from a callback might never return; use the start_ function of the same name, or "
          "another thread");
}

TEST_CASE("a node that left can return as a new one, and then refutes that it left") {
    Network network;
    auto nodes = cluster(network, 3);
    REQUIRE(nodes[2].serf.leave());
    CHECK(status_of(nodes[0], "n2") == MemberStatus::left);
    nodes[2].serf.shutdown();
    nodes[2] = create(network, named("n2"));
    REQUIRE(nodes[2].serf.join({"n0"}));
    REQUIRE(nodes[0].serf.remove_failed_node("n2"));
    network.run_for(1min);
    for (const TestNode& node : nodes) CHECK(status_of(node, "n2") == MemberStatus::alive);
}

TEST_CASE("keys that another member has changed are saved, without a lock") {
    Network network;
    std::vector<Bytes> saved;
    std::optional<Serf> saver;
    Config config = named("a");
    config.node.secret_key = Bytes(16, 1);
    config.save_keys = [&](const std::vector<Bytes>& keys) -> memberlist::Result<void> {
        saved = keys;
        if (saver->members().size() != 2) return Errc::unknown_node;
        return Errc::limit_exceeded;
    };
    saver = create(network, config).serf;
    config.node.name = "b";
    config.save_keys = nullptr;
    TestNode b = create(network, config);
    REQUIRE(b.serf.join({"a"}));
    const auto report = b.serf.install_key(Bytes(16, 2));
    REQUIRE_FALSE(report);
    CHECK(saved == std::vector<Bytes>{Bytes(16, 1), Bytes(16, 2)});
    CHECK_THAT(report.error().detail, Catch::Contains("1 of 2 members reported success; refused by a: "));
}

TEST_CASE("names and tags that are not UTF-8 are kept as they are") {
    Network network;
    Config config = named("\xff\xfe");
    config.tags = {{"\x80", std::string("\0\xc3", 2)}};
    const TestNode odd = create(network, config);
    TestNode other = create(network, named("other"));
    REQUIRE(other.serf.join({odd.serf.memberlist().bound_address().to_string()}));
    CHECK(other.serf.find_member("\xff\xfe")->tags == config.tags);
}

TEST_CASE("coordinates tell how far members are from each other") {
    Network network(2);
    network.set_quality({.delay = 25ms});
    auto nodes = cluster(network, 8);
    network.run_for(200s);  // 200 pings by each
    for (const TestNode& node : nodes) {
        for (std::size_t i = 0; i < nodes.size(); ++i) {
            for (std::size_t j = 0; j < i; ++j) {
                const auto round_trip = node.serf.rtt("n" + std::to_string(i), "n" + std::to_string(j));
                REQUIRE(round_trip);
                CHECK(*round_trip > 40ms);
                CHECK(*round_trip < 60ms);
            }
        }
    }
    CHECK_FALSE(nodes[0].serf.rtt("n1", "nobody"));
}
