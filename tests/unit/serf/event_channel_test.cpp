// Config::events, on virtual time.
#include "serf/channel_writer.hpp"
#include "serf/detail/async_calls.hpp"
#include "unit/serf/serf_cluster.hpp"
#include "unit/serf/snapshot_folder.hpp"
#ifndef _WIN32
#include "unit/serf/full_disk.hpp"
#endif

namespace memberlist::serf::event_channel_test {

using Lines = std::vector<std::string>;

Config with_channel(const std::string& name, const EventChannel& events) {
    Config config = named(name);
    config.events = events;
    return config;
}

// "1 member-join a", "2 deploy"
Lines read_all(EventChannel& events) {
    Lines lines;
    while (const auto record = events.try_next()) {
        std::string line = std::to_string(record->sequence) + ' ';
        if (const auto* change = std::get_if<MemberEvent>(&record->event))
            line += std::string(member_change_name(change->change)) + ' ' + change->members.at(0).name;
        if (const auto* user = std::get_if<UserEvent>(&record->event)) line += user->name;
        lines.push_back(line);
    }
    return lines;
}

TEST_CASE("a channel has every event from the node's start, with replayed ones") {
    Network network;
    std::vector<TestNode> nodes = cluster(network, 1);
    REQUIRE(nodes[0].serf.user_event("before"));
    network.run_for(5s);

    EventChannel events;
    Serf node = create_in(network, with_channel("a", events)).value();
    REQUIRE(node.join({"n0"}, no_timeout, Replay::all));
    network.run_for(1s);
    REQUIRE(nodes[0].serf.user_event("after"));
    network.run_for(1s);
    CHECK(read_all(events) == Lines{"1 member-join a", "2 member-join n0", "3 before", "4 after"});
}

TEST_CASE("a channel gets an event before on_event does") {
    Network network;
    EventChannel events;
    Lines read;
    Config config = with_channel("a", events);
    config.on_event = [&](const Event&) { read = read_all(events); };
    const Serf node = create_in(network, config).value();
    network.run_for(1s);
    CHECK(read == Lines{"1 member-join a"});
}

TEST_CASE("a channel's reader may call blocking functions, and answers a query later") {
    Network network;
    std::vector<TestNode> nodes = cluster(network, 1);
    EventChannel events;
    Serf node = create_in(network, with_channel("a", events)).value();
    REQUIRE(node.join({"n0"}));
    std::string answer;
    REQUIRE(nodes[0].serf.start_query("load", {}, {},
                                      [&](const QueryReply& reply) { answer += as_text(reply.payload); }));
    network.run_for(1s);
    while (const auto record = events.next()) {
        const auto* query = std::get_if<Query>(&record->event);
        if (query == nullptr) continue;
        CHECK(node.set_tags({{"state", "busy"}}));
        CHECK(node.respond(*query, as_bytes("low")));
    }
    network.run_for(1s);
    CHECK(answer == "low");
}

TEST_CASE("a full channel drops its oldest events, and warns once a minute") {
    Network network;
    EventChannel events({.events = 2});
    Lines warnings;
    Config config = with_channel("a", events);
    config.node.log = [&](const LogRecord& record) {
        if (record.level == LogLevel::warn) warnings.push_back(render(record));
    };
    Serf node = create_in(network, config).value();
    const auto send = [&](const std::string& name, Duration pause) {
        REQUIRE(node.user_event(name));
        network.run_for(pause);
    };
    send("fits", 1s);
    CHECK(warnings.empty());
    send("first", 59s);
    send("second", 2s);
    REQUIRE(warnings.size() == 1);
    CHECK(warnings[0].find("has dropped its oldest events; read it faster") != std::string::npos);
    send("third", 1s);
    CHECK(warnings.size() == 2);
    CHECK(read_all(events) == Lines{"4 second", "5 third"});
}

TEST_CASE("a default channel holds more events than a large cluster has members") {
    Network network;
    EventChannel events;
    Serf node = create_in(network, with_channel("a", events)).value();
    for (int i = 0; i < 10'000; ++i) node.user_event("e").value();
    network.run_for(1s);
    const Lines lines = read_all(events);
    REQUIRE(lines.size() == 10'001);
    CHECK(lines.front().starts_with("1 "));
}

TEST_CASE("a channel has a limit in bytes, too") {
    Network network;
    EventChannel events({.bytes = 2 * (sizeof(EventChannel::Record) + 401)});
    Serf node = create_in(network, with_channel("a", events)).value();
    for (const char* name : {"x", "y", "z"}) REQUIRE(node.user_event(name, Bytes(400)));
    network.run_for(1s);
    CHECK(read_all(events) == Lines{"3 y", "4 z"});
}

TEST_CASE("each kind of event counts the bytes that others choose") {
    const std::string text(1'000, 'x');
    Member member;
    member.name = text;
    member.tags = {{text, text}};
    SeedsTried tried;
    tried.error.detail = text;
    CHECK(bytes_of(Event(MemberEvent{.members = {member, member}})) > 6'000);
    CHECK(bytes_of(Event(NameLost{member})) > 3'000);
    CHECK(bytes_of(Event(UserEvent{.name = text, .payload = Bytes(1'000)})) > 2'000);
    CHECK(bytes_of(Event(Query{.name = text, .payload = Bytes(1'000), .source = text})) > 3'000);
    CHECK(bytes_of(Event(tried)) > 1'000);
}

TEST_CASE("a channel ends with its queued events, even those that were still being coalesced") {
    Network network;
    EventChannel events;
    {
        Config config = with_channel("a", events);
        config.coalesce_period = config.quiescent_period = 1min;
        Serf node = create_in(network, config).value();
        REQUIRE(node.user_event("last", {}, true));
        network.run_for(1s);
        CHECK(events.next().error().code == Errc::would_deadlock);
    }
    network.run_for(1s);
    CHECK(events.next()->sequence == 1);
    CHECK(std::get<UserEvent>(events.next()->event).name == "last");
    CHECK(events.next().error().code == Errc::shutting_down);
}

#ifndef _WIN32
TEST_CASE("a channel ends only when the snapshot is whole, so that its reader may then exit") {
    const SnapshotFolder folder;
    Network network;
    EventChannel events;
    Config config = with_channel("a", events);
    config.snapshot = folder.path();
    Serf node = create_in(network, config).value();
    network.run_for(1s);
    std::optional<Serf> other;
    {
        const FullDisk full(folder.read().size());
        Config joiner = named("b");
        joiner.node.seeds = {"a"};
        other = create_in(network, joiner).value();
        network.run_for(1s);
    }
    REQUIRE(read_all(events).size() == 2);
    REQUIRE_THAT(folder.read(), !Catch::Contains("alive: b "));

    std::string at_end;
    ::memberlist::detail::ChannelReader reader(events);
    reader.start_wait(reader.reserve(), [&](std::error_code) { at_end = folder.read(); });
    node.shutdown();
    network.run_for(1s);
    CHECK_THAT(at_end, Catch::Contains("alive: b "));
}
#endif

TEST_CASE("a channel ends even if its node has stopped before create() returns") {
    Network network;
    EventChannel events;
    const auto create_and_stop = [&](::memberlist::Config config) {
        auto node = network.create(std::move(config));
        node->shutdown();
        network.run_for(1s);
        return node;
    };
    const Serf node = Serf::create(with_channel("a", events), create_and_stop).value();
    read_all(events);
    CHECK(events.next().error().code == Errc::shutting_down);
}

TEST_CASE("a channel serves one node, and a create() that fails leaves it free") {
    Network network;
    const SnapshotFolder folder;
    EventChannel events;
    Config unusable = with_channel("a", events);
    unusable.snapshot = folder.path("no such folder/snapshot");
    REQUIRE_FALSE(create_in(network, unusable));
    const auto refuse = [](const ::memberlist::Config&) -> Result<Memberlist> { return Errc::bind_failed; };
    REQUIRE(Serf::create(with_channel("a", events), refuse).error().code == Errc::bind_failed);
    CHECK(events.next(1ms).error().code == Errc::timed_out);

    Serf node = create_in(network, with_channel("a", events)).value();
    for (const char* name : {"b", "c"})
        CHECK(create_in(network, with_channel(name, events)).error().code == Errc::invalid_argument);
    network.run_for(1s);
    CHECK(read_all(events) == Lines{"1 member-join a"});
    node.shutdown();
    CHECK(create_in(network, with_channel("a", events)).error().code == Errc::invalid_argument);
}

TEST_CASE("a channel whose copies are all gone collects nothing, and causes no warning") {
    Network network;
    int warnings = 0;
    Config config = with_channel("a", EventChannel({.events = 1}));
    config.node.log = [&](const LogRecord& record) { warnings += record.level == LogLevel::warn ? 1 : 0; };
    Serf node = create_in(network, config).value();
    config.events.reset();
    REQUIRE(node.user_event("deploy"));
    network.run_for(1s);
    CHECK(warnings == 0);
}

}  // namespace memberlist::serf::event_channel_test
