// Joins, leaves, restarts and events that overlap. Each story is told many times, with gaps that
// are drawn at random, because a fixed gap meets only one phase of the nodes' timers.
#include "base/rng.hpp"
#include "unit/serf/serf_cluster.hpp"

namespace memberlist::serf::overlap_test {

using Texts = std::vector<std::string>;

struct Story {
    explicit Story(std::uint64_t seed) : network(seed), rng(seed) {}

    // Lets up to `longest` pass.
    void gap(std::chrono::milliseconds longest) {
        network.run_for(std::chrono::milliseconds(rng.below(static_cast<std::uint64_t>(longest.count()))));
    }

    Network network;
    Rng rng;
};

Config at_fixed_address(const std::string& name) {
    Config config = named(name);
    config.node.advertise = SocketAddress::parse("10.0.1.1:7946").value();
    return config;
}

std::size_t failures_reported_by(const std::vector<TestNode>& nodes) {
    std::size_t failures = 0;
    for (const TestNode& node : nodes) {
        for (const std::string& change : node.notes->members) failures += change.starts_with("member-failed");
    }
    return failures;
}

TEST_CASE("a node that restarts beside a slow seed handles no old event") {
    Story story(GENERATE(range(1U, 11U)));
    Network& network = story.network;
    auto nodes = cluster(network, 2);
    Config config = at_fixed_address("worker");
    config.node.seeds = {"n0"};
    TestNode worker = create(network, config);
    network.run_for(5s);
    REQUIRE(nodes[0].serf.user_event("deploy", as_bytes("old"), false));
    network.run_for(10s);
    story.gap(30s);
    worker.serf.shutdown();
    const auto is_suspected = [&] { return nodes[1].serf.memberlist().stats().suspect > 0; };
    REQUIRE(network.run_until(is_suspected, 20s));

    worker = create(network, config);
    network.set_quality("n0", "worker", {.delay = 2s});
    nodes[1].serf.start_set_tags({{"load", "high"}}, [](std::error_code) {});
    network.run_for(15s);
    REQUIRE(nodes[1].serf.user_event("deploy", as_bytes("new"), false));
    network.run_for(1min);
    CHECK(worker.notes->events == Texts{"deploy new"});
}

TEST_CASE("a node whose seed never answered handles the events that are in flight when a newcomer joins") {
    Story story(GENERATE(range(1U, 6U)));
    Network& network = story.network;
    TestNode sender = create(network, named("sender"));
    Config config = named("worker");
    config.node.seeds = {"10.9.9.9:7946"};
    const TestNode worker = create(network, config);
    REQUIRE(sender.serf.join({"worker"}));
    network.run_for(1min);
    std::vector<TestNode> newcomers;
    Texts sent;
    for (const std::string name : {"a", "b", "c", "d"}) {
        newcomers.push_back(create(network, named(name)));
        story.gap(3s);
        REQUIRE(sender.serf.user_event("job", as_bytes(name), false));
        sent.push_back("job " + name);
        REQUIRE(newcomers.back().serf.join({"sender"}));
        REQUIRE(newcomers.back().serf.join({"worker"}));
    }
    network.run_for(2min);
    std::ranges::sort(worker.notes->events);
    CHECK(worker.notes->events == sent);
}

// As in Go, a member can miss the leave if the intent reaches it before the news of the return.
TEST_CASE("nearly each visit of a job with a fixed name ends as a leave") {
    int mistaken = 0;
    for (unsigned seed = 1; seed <= 10; ++seed) {
        Story story(seed);
        const auto nodes = cluster(story.network, 4);
        for (int visit = 0; visit < 8; ++visit) {
            const std::size_t failures = failures_reported_by(nodes);
            story.gap(1s);
            TestNode job = create(story.network, at_fixed_address("job"));
            REQUIRE(job.serf.join({"n0"}));
            REQUIRE(job.serf.user_event("deploy"));
            REQUIRE(job.serf.leave());
            job.serf.shutdown();
            story.network.run_for(1min);
            if (failures_reported_by(nodes) > failures) ++mistaken;
        }
        for (const TestNode& node : nodes) CHECK(status_of(node, "job") == MemberStatus::left);
    }
    CHECK(mistaken <= 8);  // of 80
}

TEST_CASE("a join through a leaving member does not turn its leave into a failure") {
    Story story(GENERATE(range(1U, 6U)));
    // The members of a large cluster get no direct intent, which would repair the harm.
    auto nodes = cluster(story.network, GENERATE(5U, 12U), 1min);
    TestNode newcomer = create(story.network, named("newcomer"));
    story.gap(1s);
    nodes[0].serf.start_leave([](std::error_code) {});
    const auto has_heard = [](const TestNode& node) { return status_of(node, "n0") != MemberStatus::alive; };
    REQUIRE(story.network.run_until([&] { return std::ranges::all_of(nodes, has_heard); }, 5s));
    SECTION("a newcomer joins several members") {
        for (const char* const seed : {"n0", "n1", "n2"}) REQUIRE(newcomer.serf.join({seed}));
    }
    SECTION("a member joins twice") {
        for (int i = 0; i < 2; ++i) REQUIRE(nodes[3].serf.join({"n0"}));
    }
    story.network.run_for(10s);
    CHECK(failures_reported_by(nodes) == 0);
}

TEST_CASE("a leave in a small cluster ends as one, although packets overtake each other or it is cut short") {
    Story story(GENERATE(range(1U, 21U)));
    auto nodes = cluster(story.network, 9, 1min);
    story.gap(1s);
    SECTION("packets overtake each other") {
        story.network.set_quality({.delay = 40ms, .jitter = 80ms});
        REQUIRE(nodes[0].serf.leave());
    }
    SECTION("the process is stopped once its intent is gossiped") {
        nodes[0].serf.start_leave([](std::error_code) {});
        story.network.run_for(450ms);
    }
    nodes[0].serf.shutdown();
    story.network.run_for(30s);
    CHECK(failures_reported_by(nodes) == 0);
}

TEST_CASE("a query that follows an event at once is answered after that event") {
    Story story(1);
    std::vector<Serf> nodes;
    for (const char* const name : {"a", "b", "c", "d"}) {
        Config config = named(name);
        config.node.seeds = {"a"};
        config.on_event = [version = std::make_shared<Bytes>()](Serf& self, const Event& event) {
            if (const auto* user = std::get_if<UserEvent>(&event)) *version = user->payload;
            if (const auto* query = std::get_if<Query>(&event)) CHECK(self.respond(*query, *version));
        };
        nodes.push_back(create_in(story.network, config).value());
    }
    story.network.run_for(10s);
    for (int round = 0; round < 10; ++round) {
        const Bytes version = to_bytes(std::to_string(round));
        story.gap(1s);
        REQUIRE(nodes[0].user_event("version", version, false));
        const QueryReplies replies = nodes[0].query("version").value();
        CHECK(replies.answers.size() == nodes.size());
        for (const auto& [member, answer] : replies.answers) CHECK(answer == version);
    }
}

}  // namespace memberlist::serf::overlap_test
