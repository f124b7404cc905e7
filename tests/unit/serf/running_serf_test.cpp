// The shell around Serf's core, between memberlist and the application.
#include "serf/running_serf.hpp"

#include <filesystem>
#include <fstream>

#include "unit/serf/serf_cluster.hpp"
#include "unit/serf/snapshot_folder.hpp"
#include "wire/limits.hpp"

using namespace memberlist::serf;

TEST_CASE("if a second node of one name leaves, nobody believes that the first one does") {
    Network network;
    auto nodes = cluster(network, 3);
    memberlist::serf::Config config = named("n1");
    config.resolves_name_conflicts = false;  // or it would soon stop by itself
    TestNode second = create(network, std::move(config));
    REQUIRE_FALSE(second.serf.join({"n0"}));
    bool has_left = false;
    second.serf.start_leave([&](std::error_code error) { has_left = !error; });
    CHECK_FALSE(network.run_until([&] { return status_of(nodes[0], "n1") != MemberStatus::alive; }, 10s));
    CHECK(has_left);
}

TEST_CASE("a member that stopped, and is declared to have left while it is suspected, never fails") {
    Network network;
    std::vector<TestNode> nodes;
    for (const char* const name : {"a", "b", "c"}) {
        memberlist::serf::Config config = named(name);
        config.node.suspicion_mult = 100;  // so a suspicion lasts 100 s, as across data centers
        nodes.push_back(create(network, std::move(config)));
        if (nodes.size() > 1) REQUIRE(nodes.back().serf.join({"a"}));
    }
    network.run_for(5s);
    nodes[2].serf.shutdown();
    REQUIRE(nodes[0].serf.remove_failed_node("c"));
    network.run_for(3min);
    for (const std::size_t i : {0U, 1U}) {
        CHECK(status_of(nodes[i], "c") == MemberStatus::left);
        CHECK(nodes[i].notes->members.back() == "member-leave c");
    }
}

TEST_CASE("the application can receive memberlist's own events, such as suspicions") {
    Network network;
    std::vector<std::string> accused;
    memberlist::serf::Config config = named("watcher");
    config.node.on_event = [&](const memberlist::Event& event) {
        if (const auto* suspected = std::get_if<memberlist::NodeSuspected>(&event))
            accused.push_back(suspected->node.name);
    };
    const TestNode watcher = create(network, std::move(config));
    TestNode other = create(network, named("other"));
    REQUIRE(other.serf.join({"watcher"}));
    network.run_for(5s);
    CHECK(accused.empty());
    other.serf.shutdown();
    network.run_for(1min);
    CHECK(accused == std::vector<std::string>{"other"});
    CHECK(watcher.notes->members.back() == "member-failed other");  // Serf receives them, too
}

TEST_CASE("a member whose answer about keys is lost answers through others") {
    Network network;
    auto nodes = cluster(network, 3);
    network.set_quality("n2", "n0", {.loss = 1});
    CHECK(nodes[0].serf.list_keys()->answers == 3);
}

TEST_CASE("tags may take all the room that memberlist has for metadata, and no more") {
    Network network;
    memberlist::serf::Config config = named("small");
    config.node.udp_buffer_size = 512;
    const auto role_of = [](std::size_t bytes) { return Tags{{"role", std::string(bytes, 'x')}}; };
    const auto is_valid = [&](std::size_t bytes) {
        config.tags = role_of(bytes);
        return config.validate().has_value();
    };
    std::size_t longest = 0;
    while (is_valid(longest + 1)) ++longest;
    CHECK(longest > 380);
    CHECK(config.validate().error().message().find("config: tags are too long") == 0);

    config.tags = role_of(longest);
    TestNode node = create(network, config);
    TestNode other = create(network, named("other"));
    REQUIRE(other.serf.join({"small"}));
    CHECK(other.serf.find_member("small")->tags == role_of(longest));
    CHECK(node.serf.set_tags(role_of(longest + 1)).error().code == Errc::message_too_large);
    CHECK(node.serf.set_tags(role_of(longest)));
}

TEST_CASE("however many states are not Serf's, the log says so a limited number of times per second") {
    Network network;
    std::vector<std::string> warnings;
    memberlist::serf::Config config = named("a");
    config.node.random_seed = network.next_seed();
    config.node.log_level = memberlist::LogLevel::warn;
    config.node.log = [&](const memberlist::LogRecord& record) { warnings.push_back(render(record)); };
    std::shared_ptr<memberlist::Delegate> delegate;
    const auto serf = Serf::create(std::move(config), [&](memberlist::Config node) {
        delegate = node.delegate;
        return network.create(std::move(node));
    });
    REQUIRE(serf);
    for (int i = 0; i < 300; ++i) delegate->merge_remote_state(as_bytes("foreign"), false);
    network.run_for(100ms);
    const std::string warning = "a push/pull carried a state that is not Serf's";
    CHECK(warnings == std::vector<std::string>(memberlist::LogLimit::lines_max, warning));
    network.run_for(20s);
    CHECK(warnings.back() == "200 log lines about peers were withheld");
}

TEST_CASE("the largest state of a node fits into an encrypted push/pull") {
    const auto members_bytes = [](std::size_t wanted) {
        Network network;
        std::size_t allowed = 0;
        memberlist::serf::Config config = named("a");
        config.node.random_seed = network.next_seed();
        config.node.limits.members_bytes = wanted;
        const auto serf = Serf::create(std::move(config), [&](memberlist::Config node) {
            allowed = node.limits.members_bytes;
            return network.create(std::move(node));
        });
        REQUIRE(serf);
        return allowed;
    };
    constexpr std::size_t accepted = memberlist::wire::Limits().sealed_stream_bytes;
    CHECK(members_bytes(accepted) + CoreLimits::state_member_bytes + CoreLimits::history_bytes < accepted);
    CHECK(members_bytes(100'000) == 100'000);
}

TEST_CASE("a node that finds its seed late does not hear of earlier events") {
    Network network;
    TestNode seed = create(network, named("seed"));
    REQUIRE(seed.serf.user_event("deploy", as_bytes("v1")));
    network.partition({"seed"});
    memberlist::serf::Config config = named("a");
    config.node.seeds = {"seed"};
    const TestNode a = create(network, std::move(config));
    TestNode b = create(network, named("b"));
    REQUIRE(b.serf.join({"a"}));
    network.run_for(1min);
    network.heal();
    REQUIRE(network.run_until([&] { return status_of(a, "seed") == MemberStatus::alive; }, 10min));
    network.run_for(1min);
    CHECK(a.notes->events.empty());
}

TEST_CASE("nodes that join each other and their seed at once hear of new events, but not of old ones") {
    const bool has_old_event = GENERATE(false, true);
    Network network;
    auto nodes = cluster(network, 2);
    if (has_old_event) REQUIRE(nodes[0].serf.user_event("deploy", as_bytes("old")));
    network.run_for(5s);
    network.set_quality({.delay = 20ms});
    const auto newcomer = [&](const std::string& name) {
        memberlist::serf::Config config = named(name);
        config.node.seeds = {"n0"};
        return create(network, std::move(config));
    };
    TestNode a = newcomer("a");
    // The seed answers "a" before it has the clock of "b". Otherwise the new event would be old.
    if (!has_old_event) network.run_for(30ms);
    TestNode b = newcomer("b");
    network.run_for(1ms);
    const bool does_b_dial = GENERATE(false, true);
    (does_b_dial ? b : a).serf.start_join({does_b_dial ? "a" : "b"}, memberlist::no_timeout, [](auto&&...) {
    });
    std::vector<std::string> expected;
    if (!has_old_event) {
        REQUIRE(b.serf.user_event("deploy", as_bytes("new")));
        expected = {"deploy new"};
    }
    network.run_for(2min);
    CHECK(a.notes->events == expected);
    CHECK(b.notes->events == expected);
}

TEST_CASE("a node whose missing seed has joined it hears of the events that it missed later") {
    Network network;
    TestNode seed = create(network, named("seed"));
    network.partition({"seed"});
    memberlist::serf::Config config = named("a");
    config.node.seeds = {"seed"};
    const TestNode a = create(network, std::move(config));
    network.run_for(1min);
    network.heal();
    REQUIRE(seed.serf.join({"a"}));
    network.run_for(1min);  // until each has answered the other
    network.partition({"seed"});
    network.run_for(1min);
    REQUIRE(seed.serf.user_event("deploy", as_bytes("v1")));
    network.run_for(1min);
    network.heal();
    network.run_for(5min);
    CHECK(a.notes->events == std::vector<std::string>{"deploy v1"});
}

TEST_CASE("a large state is not encoded again for a second, except while the node leaves") {
    Network network;
    memberlist::serf::Config config = named("a");
    config.node.random_seed = network.next_seed();
    std::shared_ptr<memberlist::Delegate> delegate;
    auto serf = Serf::create(std::move(config), [&](memberlist::Config node) {
        delegate = node.delegate;
        return network.create(std::move(node));
    });
    REQUIRE(serf);
    const auto send_events = [&](std::size_t count) {
        for (std::size_t i = 0; i < count; ++i) REQUIRE(serf->user_event("event", Bytes(400)));
    };
    send_events(10);
    const Bytes small = delegate->local_state(false);
    send_events(200);
    const Bytes large = delegate->local_state(false);
    CHECK(large.size() > small.size());
    send_events(1);
    CHECK(delegate->local_state(false) == large);
    network.run_for(1s);
    const Bytes later = delegate->local_state(false);
    CHECK(later.size() > large.size());
    serf->start_leave({});
    CHECK(delegate->local_state(false) != later);
}

TEST_CASE("the snapshot of a node that stays alone is shortened, and still names the previous members") {
    const SnapshotFolder folder;
    const std::filesystem::path path = folder.path();
    {
        std::ofstream file(path);
        file << "# answered: previous\nalive: previous 10.9.9.9:7946\n";
        for (int i = 0; i < 20'000; ++i) file << "clock: 1\n";
    }
    Network network;
    memberlist::serf::Config config = named("a");
    config.node.seeds = {"nobody"};
    config.snapshot = path.string();
    const TestNode node = create(network, std::move(config));
    network.run_for(1s);
    std::ifstream file(path);
    const std::string text(std::istreambuf_iterator<char>(file), {});
    CHECK(text.size() < 1'000);
    const Snapshot snapshot = parse_snapshot(text, false);
    CHECK(snapshot.nodes.contains("previous"));
    CHECK(snapshot.answered.contains("previous"));
}

TEST_CASE("the snapshot of a large cluster is shortened in parts, and still names all members") {
    const SnapshotFolder folder;
    const std::filesystem::path path = folder.path();
    Network network;
    memberlist::serf::Config config = named("a");
    config.node.random_seed = network.next_seed();
    config.snapshot = path.string();
    decltype(config.node.on_event) on_event;
    std::optional<memberlist::Memberlist> list;
    const auto serf = Serf::create(std::move(config), [&](memberlist::Config node) {
        on_event = node.on_event;
        auto created = network.create(std::move(node));
        list = created.value();
        return created;
    });
    REQUIRE(serf);
    network.run_for(1s);
    constexpr int count = 6'000;
    const auto report = [&](int first, const auto& make) {
        for (int i = first; i < count; i += 2) {
            memberlist::Node node;
            node.name = "member-" + std::to_string(i);
            node.address = memberlist::SocketAddress::parse("10.0.0.1:7946").value();
            on_event(*list, {.sequence = 0, .event = make(node)});
            if (i % 1'000 == first) network.run_for(1ms);
        }
    };
    const auto joined = [](const auto& node) { return memberlist::Event(memberlist::NodeJoined{node}); };
    const auto left = [](const auto& node) { return memberlist::Event(memberlist::NodeLeft{node}); };
    report(0, joined);
    report(1, joined);
    for (int i = 0; i < 3; ++i) {
        report(1, left);
        report(1, joined);
    }
    report(1, left);
    network.run_for(1s);
    std::ifstream file(path);
    const std::string text(std::istreambuf_iterator<char>(file), {});
    CHECK(text.size() < 600'000);  // of 1,100,000 that were written
    CHECK(parse_snapshot(text, false).nodes.size() == count / 2 + 1);
}
