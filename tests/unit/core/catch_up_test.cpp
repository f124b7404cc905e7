// What the extra push/pulls of a node that has fallen behind cost its peers.
#include <set>

#include "support/catch.hpp"
#include "support/swim_script.hpp"

using namespace memberlist;
using namespace memberlist::test;

namespace {

core::SwimConfig only_catching_up() {
    core::SwimConfig config;
    config.probe_interval = 0s;  // so that nobody is suspected
    config.push_pull_interval = 1h;
    return config;
}

// Queues more news than a packet holds.
void hear_of(SwimScript& s, int members, std::uint32_t incarnation) {
    const std::string meta(500, 'm');
    for (int i = 0; i < members; ++i) s.alive("n" + std::to_string(i), incarnation, {}, meta);
}

void merge_reply(SwimScript& s, const wire::PushPull& reply) {
    REQUIRE(merge_all(s.swim, s.now, at("10.0.0.99:7946"), reply, false, s.effects));
    s.collect();
}

// Joins a cluster whose members are called `prefix` and a number.
void join_cluster(SwimScript& s, const std::string& prefix, std::size_t members) {
    const Bytes address{10, 9, 9, 9};
    const Bytes versions{1, 5, 2, 0, 0, 0};
    const Bytes meta(150);
    std::vector<std::string> names(members);
    wire::PushPull reply;
    for (std::size_t i = 0; i < members; ++i) {
        names[i] = prefix + std::to_string(i);
        reply.nodes.push_back({.name = names[i],
                               .address = BytesView(address),
                               .port = static_cast<std::uint16_t>(1 + i),
                               .meta = BytesView(meta),
                               .incarnation = 1,
                               .state = 0,
                               .versions = BytesView(versions)});
    }
    core::TableMerge merge(true, StreamRole::dialed);
    while (!s.swim.merge(s.now, at("10.9.9.9:1"), reply, merge, s.effects).value()) s.collect();
    s.collect();
}

}  // namespace

TEST_CASE("the budget for extra push/pulls counts the application state in the peers' replies") {
    SwimScript s(only_catching_up());
    const Bytes state(1'000'000);
    merge_reply(s, {.join = false, .nodes = {}, .user_state = state});
    for (std::uint32_t second = 1; second <= 120; ++second) {
        hear_of(s, 10, second);
        s.run_for(1s);
    }
    // Gossip sends 21 kB per second, and these exchanges may move four times as much.
    CHECK(s.syncs.size() >= 7);
    CHECK(s.syncs.size() <= 13);
}

TEST_CASE("a name conflict in a peer's table is no reason for another push/pull") {
    SwimScript s(only_catching_up());
    hear_of(s, 4, 1);
    const Bytes elsewhere{10, 9, 9, 9};
    const Bytes versions{1, 5, 2, 0, 0, 0};
    wire::PushPull reply;
    for (int i = 0; i < 30; ++i) {  // enough entries for a table as large as ours
        reply.nodes.push_back({.name = "n0",
                               .address = BytesView(elsewhere),
                               .port = 7946,
                               .meta = {},
                               .incarnation = 1,
                               .state = 0,
                               .versions = BytesView(versions)});
    }
    s.run_for(400ms);
    REQUIRE(s.syncs.size() == 1);
    hear_of(s, 40, 2);
    merge_reply(s, reply);
    REQUIRE_FALSE(s.events_of<NameConflict>().empty());
    s.run_for(2s);
    CHECK(s.syncs.size() == 1);
}

TEST_CASE("nodes that fall behind together do not catch up in the same second") {
    std::set<int> seconds;
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        SwimScript s(only_catching_up(), {}, seed);
        const Bytes state(1'000'000);
        merge_reply(s, {.join = false, .nodes = {}, .user_state = state});
        s.run_for(1s);
        int second = 1;
        for (; second < 60 && s.syncs.empty(); ++second) {
            hear_of(s, 10, static_cast<std::uint32_t>(second));
            s.run_for(1s);
        }
        seconds.insert(second);
    }
    CHECK(seconds.size() >= 6);
}

TEST_CASE("in a large cluster, a node that has missed news makes one more push/pull after its backlog") {
    const int members = GENERATE(20, 40);
    const std::uint32_t their_incarnation = GENERATE(1U, 2U);
    SwimScript s(only_catching_up());
    hear_of(s, members, 1);
    s.run_for(1s);
    REQUIRE_FALSE(s.syncs.empty());
    const SocketAddress address = SwimScript::address_of("n5");
    const Bytes versions{1, 5, 2, 0, 0, 0};
    wire::PushPull reply;
    reply.nodes.push_back({.name = "n5",
                           .address = address.ip.wire_bytes(),
                           .port = address.port,
                           .meta = {},
                           .incarnation = their_incarnation,
                           .state = 0,
                           .versions = BytesView(versions)});
    merge_reply(s, reply);
    const core::NodeContext& state = s.swim.state();
    for (int tick = 0; tick < 1'000 && state.broadcasts.bytes() > state.budget.packet_bytes(); ++tick) {
        s.syncs.clear();
        s.run_for(200ms);
    }
    s.run_for(1min);
    CHECK(s.syncs.size() == (members > 32 && their_incarnation == 2 ? 1U : 0U));
}

TEST_CASE("under Serf, a refutation is followed by a push/pull, at most once per interval") {
    UpperLayer layer;
    const bool is_under_serf = GENERATE(true, false);
    SwimScript s(only_catching_up());
    if (is_under_serf)
        s.swim.attach_layer(
            s.now, {.layer = &layer, .policy = serf_policy, .reconnect_interval = 1h, .previous = {}});
    s.alive("n1");
    const std::string self(s.swim.state().self_member().name());
    const Bytes state(10);
    for (const std::uint32_t incarnation : {10U, 20U}) {
        s.syncs.clear();
        s.alive("n1", incarnation);
        CHECK(s.syncs.empty());
        s.suspect(self, incarnation, "n1");
        CHECK(s.syncs.size() == (is_under_serf ? 1 : 0));
        s.syncs.clear();
        s.dead(self, incarnation + 5, "n1");
        CHECK(s.syncs.empty());
        merge_reply(s, {.join = false, .nodes = {}, .user_state = state});
        s.run_for(1h);
    }
}

TEST_CASE("a node gossips about its first list, but does not take it for a flood of news") {
    const std::size_t members = GENERATE(60U, 5'000U);
    SwimScript s(only_catching_up());
    join_cluster(s, "old", members);
    CHECK(s.swim.state().broadcasts.size() > members / 2);
    for (int second = 0; second < 600; ++second) {
        s.alive("n" + std::to_string(second % 50), static_cast<std::uint32_t>(1 + second), {},
                std::string(150, 'm'));
        s.run_for(1s);
    }
    CHECK(s.syncs.empty());

    join_cluster(s, "flood", members);
    s.run_for(1min);
    CHECK_FALSE(s.syncs.empty());
}

TEST_CASE("the list of a second cluster is news") {
    SwimScript s(only_catching_up());
    join_cluster(s, "first", 60);
    join_cluster(s, "second", 60);
    s.run_for(3s);
    CHECK_FALSE(s.syncs.empty());
}

TEST_CASE("a node that has left does not catch up") {
    SwimScript s(only_catching_up());
    hear_of(s, 20, 1);
    s.swim.leave(s.now, OpId{1}, s.effects);
    s.run_for(5s);
    CHECK(s.syncs.empty());
}
