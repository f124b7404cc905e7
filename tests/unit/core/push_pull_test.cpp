#include "core/sync/push_pull.hpp"

#include "support/catch.hpp"
#include "support/swim_script.hpp"

using namespace memberlist;
using namespace memberlist::test;

namespace {

const Bytes good_versions{1, 5, 2, 0, 0, 0};

wire::PushNodeState told(std::string_view name, NodeState state, std::uint32_t incarnation = 1,
                         BytesView versions = good_versions) {
    static const Bytes address{10, 0, 0, 50};
    return {.name = name,
            .address = BytesView(address),
            .port = 7946,
            .meta = {},
            .incarnation = incarnation,
            .state = static_cast<std::int64_t>(state),
            .versions = versions};
}

Result<void> merge(SwimScript& s, std::vector<wire::PushNodeState> nodes, bool join = false,
                   std::string_view state = {}) {
    auto merged =
        merge_all(s.swim, s.now, at("10.0.0.99:7946"),
                  {.join = join, .nodes = std::move(nodes), .user_state = as_bytes(state)}, join, s.effects);
    s.collect();
    return merged;
}

// Queues more news than a packet holds, and merges a table with further news. Returns that table.
std::vector<wire::PushNodeState> fall_behind(SwimScript& s) {
    const std::string meta(500, 'm');
    for (int i = 0; i < 10; ++i) s.alive("n" + std::to_string(i), 1, {}, meta);
    std::vector<wire::PushNodeState> table;
    for (const char* name : {"n11", "n12", "n13", "n14", "n15", "n16", "n17", "n18", "n19", "n20"})
        table.push_back(told(name, NodeState::alive));
    REQUIRE(merge(s, table));
    return table;
}

}  // namespace

TEST_CASE("a merge adds live members, suspects accused ones and believes leaves") {
    SwimScript s;
    s.alive("n1");
    s.alive("n2");
    s.alive("n3");
    s.suspect("n1", 1, "n9");
    s.events.clear();
    REQUIRE(merge(s, {told("new", NodeState::alive), told("n2", NodeState::suspect),
                      told("n3", NodeState::dead), told("unknown", NodeState::dead)}));
    CHECK(s.member("new").state == NodeState::alive);
    CHECK(s.member("n2").state == NodeState::suspect);
    CHECK(s.member("n3").state == NodeState::suspect);  // reported dead, it can still refute
    CHECK_FALSE(s.knows("unknown"));
    CHECK(s.events_of<NodeJoined>().size() == 1);
    CHECK(s.events_of<NodeSuspected>()[0].accuser.empty());    // a push/pull does not name it
    CHECK(s.events_of<NodeSuspected>()[1].accuser == "self");  // the peer declared n3 dead

    SwimScript t;
    t.alive("n1");
    REQUIRE(merge(t, {told("n1", NodeState::left)}));
    CHECK(t.member("n1").state == NodeState::left);
    CHECK(t.events_of<NodeLeft>()[0].graceful);
}

TEST_CASE("states that do not exist are ignored") {
    SwimScript s;
    auto odd = told("odd", NodeState::alive);
    odd.state = 4;
    auto negative = told("negative", NodeState::alive);
    negative.state = -1;
    REQUIRE(merge(s, {odd, negative}));
    CHECK(s.swim.state().members.size() == 1);
}

TEST_CASE("we refute what a merge says of us") {
    SwimScript s;
    REQUIRE(merge(s, {told("self", NodeState::dead, 6)}));
    CHECK(s.member("self").state == NodeState::alive);
    CHECK(s.member("self").incarnation == 7);
}

TEST_CASE("clusters whose protocol versions do not overlap do not merge") {
    SwimScript s;
    const Bytes future{6, 7, 6, 0, 0, 0};
    const auto merged = merge(s, {told("future", NodeState::alive, 1, future)});
    REQUIRE_FALSE(merged);
    CHECK(merged.error().code == Errc::incompatible_protocol);
    CHECK(merged.error().detail ==
          "Node 'future' does not fit us: it speaks protocol version 6, and we understand 1 to 5");
    CHECK(s.swim.state().members.size() == 1);

    const Bytes other_delegate{1, 5, 2, 3, 4, 3};
    CHECK_FALSE(merge(s, {told("serf", NodeState::alive, 1, other_delegate)}));
}

TEST_CASE("an incompatible member does not keep the others from merging") {
    SwimScript s;
    const Bytes ghost{5, 5, 5, 7, 7, 7};
    REQUIRE(merge(s, {told("ghost", NodeState::alive, 1, ghost), told("ok", NodeState::alive)}));
    CHECK(s.knows("ok"));
}

TEST_CASE("an entry without versions neither blocks a merge nor is stored") {
    SwimScript s;
    const Bytes zeros(6, 0);
    REQUIRE(merge(s, {told("ghost", NodeState::alive, 1, zeros),
                      told("dead-ghost", NodeState::dead, 1, BytesView{}), told("real", NodeState::alive)}));
    CHECK(s.knows("real"));
    CHECK_FALSE(s.knows("ghost"));
    CHECK(s.swim.state().drops[Errc::malformed_message] == 1);
}

TEST_CASE("a merge delegate sees the joining nodes with their states and may refuse the join") {
    struct Policy final : AdmissionPolicy {
        std::error_code on_merge(std::span<const Node> peers) override {
            seen.assign(peers.begin(), peers.end());
            return refuse ? make_error_code(std::errc::permission_denied) : std::error_code{};
        }
        std::vector<Node> seen;
        bool refuse = true;
    } policy;
    SwimScript s({}, {.admission = &policy});
    const auto merged = merge(s, {told("a", NodeState::alive), told("b", NodeState::left)}, true);
    REQUIRE_FALSE(merged);
    CHECK(merged.error().code == Errc::refused_by_policy);
    CHECK_FALSE(s.knows("a"));
    REQUIRE(policy.seen.size() == 2);
    CHECK(policy.seen[1].state == NodeState::left);

    policy.seen.clear();
    REQUIRE(merge(s, {told("a", NodeState::alive)}, false));  // a periodic exchange does not ask
    CHECK(policy.seen.empty());
    CHECK(s.knows("a"));
}

TEST_CASE("a merge delegate sees the default port for a node that sends none") {
    struct Policy final : AdmissionPolicy {
        std::error_code on_merge(std::span<const Node> peers) override {
            seen.assign(peers.begin(), peers.end());
            return {};
        }
        std::vector<Node> seen;
    } policy;
    SwimScript s({}, {.admission = &policy});
    auto node = told("a", NodeState::alive);
    node.port = 0;
    REQUIRE(merge(s, {node}, true));
    REQUIRE(policy.seen.size() == 1);
    CHECK(policy.seen[0].address.port == core::SwimConfig{}.default_port);
    CHECK(s.member("a").address().port == core::SwimConfig{}.default_port);
}

TEST_CASE("the application's state travels with ours") {
    struct App final : Delegate {
        Bytes local_state(bool join) override { return to_bytes(join ? "joining" : "periodic"); }
        void merge_remote_state(BytesView state, bool join) override {
            merged.push_back(std::string(as_text(state)) + (join ? "/join" : "/periodic"));
        }
        std::vector<std::string> merged;
    } app;
    SwimScript s({}, {.delegate = &app});
    s.alive("n1", 4, {}, "meta");
    s.suspect("n1", 4, "n2");
    const Bytes message = local_state(s.swim, true);
    const auto decoded = wire::decode_stream_message(message, {});
    REQUIRE(decoded);
    const auto& state = std::get<wire::PushPull>(*decoded);
    CHECK(state.join);
    CHECK(as_text(state.user_state) == "joining");
    REQUIRE(state.nodes.size() == 2);
    const auto n1 =
        std::find_if(state.nodes.begin(), state.nodes.end(), [](const auto& n) { return n.name == "n1"; });
    CHECK(n1->state == 1);
    CHECK(n1->incarnation == 4);
    CHECK(as_text(n1->meta.bytes) == "meta");
    CHECK(n1->versions.bytes.size() == 6);

    REQUIRE(merge(s, {}, true, "theirs"));
    REQUIRE(merge(s, {}, false, ""));
    CHECK(app.merged == std::vector<std::string>{"theirs/join"});
}

TEST_CASE("the periodic exchange asks one living member, less often in a larger cluster") {
    SwimScript s;
    s.run_for(61s);
    CHECK(s.syncs.empty());  // alone
    s.alive("n2");
    s.alive("n3");
    s.dead("n3", 1, "n2");
    for (std::uint32_t i = 2; i < 22 && s.syncs.empty(); ++i) {
        s.alive("n2", i);  // clears the suspicion after an unanswered probe
        s.run_for(3s);
    }
    REQUIRE_FALSE(s.syncs.empty());
    CHECK(s.syncs[0].name == "n2");

    using core::push_pull_scale;
    CHECK(push_pull_scale(0) == 1);
    CHECK(push_pull_scale(32) == 1);
    CHECK(push_pull_scale(33) == 2);
    CHECK(push_pull_scale(64) == 2);
    CHECK(push_pull_scale(65) == 3);
    CHECK(push_pull_scale(128) == 3);
}

TEST_CASE("the first push/pull comes soon after the start, and the next ones depend on the cluster's size") {
    core::SwimConfig config;
    config.probe_interval = 0s;  // so that nobody is suspected
    config.catches_up = false;
    SwimScript s(config);
    for (int i = 0; i < 64; ++i) s.alive("n" + std::to_string(i));
    s.run_for(2 * config.push_pull_interval);
    CHECK(s.syncs.size() == 1);
    s.run_for(2 * config.push_pull_interval);
    CHECK(s.syncs.size() == 1);
    s.run_for(2 * config.push_pull_interval);
    CHECK(s.syncs.size() == 2);
}

TEST_CASE("a node with more news than a packet holds makes further push/pulls, until no more comes") {
    core::SwimConfig config;
    config.probe_interval = 0s;  // so that nobody is suspected
    config.catches_up = GENERATE(true, false);
    SwimScript s(config);
    for (int i = 0; i < 10; ++i) s.alive("n" + std::to_string(i));
    s.run_for(3s);
    CHECK(s.syncs.empty());
    const std::string meta(500, 'm');
    for (std::uint32_t second = 2; second < 12; ++second) {
        for (int i = 0; i < 10; ++i) s.alive("n" + std::to_string(i), second, {}, meta);
        s.run_for(1s);
    }
    if (!config.catches_up) {
        CHECK(s.syncs.empty());
        return;
    }
    CHECK(s.syncs.size() >= 5);
    CHECK(s.syncs.size() <= 10);
    s.syncs.clear();
    std::vector<wire::PushNodeState> table;
    for (const char* name : {"n0", "n1", "n2", "n3", "n4", "n5"}) {
        table.push_back(told(name, NodeState::alive));
        table.back().address = s.member(name).address().ip.wire_bytes();  // no name conflicts
    }
    REQUIRE(merge(s, table));
    s.run_for(3s);
    CHECK(s.syncs.empty());
}

TEST_CASE("a node whose last push/pull brought news makes another one") {
    core::SwimConfig config;
    config.probe_interval = 0s;
    SwimScript s(config);
    const auto table = fall_behind(s);
    s.run_for(1s);
    CHECK(s.syncs.size() == 1);
    REQUIRE(merge(s, table));
    s.run_for(3s);
    CHECK(s.syncs.size() == 1);
}

TEST_CASE("a node that misses ticks while much news waits probes as usual, and catches up later") {
    core::SwimConfig config;
    config.probe_interval = 24h;
    config.retransmit_mult = 40;
    SwimScript s(config);
    fall_behind(s);
    s.lateness = config.gossip_interval;
    s.run_for(10s);
    CHECK(s.syncs.empty());
    CHECK(s.swim.state().awareness.score() == 0);
    s.lateness = 0s;
    s.run_for(1500ms);
    CHECK(s.syncs.size() == 1);
}

TEST_CASE("a node that misses ticks also postpones its check whether it has caught up") {
    core::SwimConfig config;
    config.probe_interval = 0s;
    config.retransmit_mult = 40;
    config.push_pull_interval = 1h;
    SwimScript s(config);
    const auto table = fall_behind(s);
    s.run_for(500ms);
    REQUIRE(merge(s, table));
    s.syncs.clear();
    s.lateness = config.gossip_interval;
    s.run_for(10s);
    CHECK(s.syncs.empty());
    s.lateness = 0s;
    s.run_for(1500ms);
    CHECK(s.syncs.size() == 1);
}

TEST_CASE("a node that seems to have caught up checks every four seconds until its queue is empty") {
    core::SwimConfig config;
    config.probe_interval = 0s;
    config.retransmit_mult = 40;  // gossip is busy for about 20 seconds
    config.push_pull_interval = 1h;
    SwimScript s(config);
    const auto table = fall_behind(s);
    s.run_for(500ms);
    REQUIRE(merge(s, table));
    s.syncs.clear();
    s.run_for(13s);
    CHECK(s.syncs.size() == 3);
    s.run_for(1min);
    REQUIRE(s.queued() == 0);
    s.syncs.clear();
    s.run_for(1min);
    CHECK(s.syncs.empty());
}

TEST_CASE("the larger the table, the longer a node waits between push/pulls that catch up") {
    core::SwimConfig config;
    config.probe_interval = 0s;
    SwimScript s(config);
    const std::string meta(500, 'm');
    for (std::uint32_t second = 1; second <= 20; ++second) {
        for (int i = 0; i < 250; ++i) s.alive("n" + std::to_string(i), second, {}, meta);
        s.run_for(1s);
    }
    // Gossip would take more than six seconds to send a table of this size. A quarter of that is
    // the pause.
    CHECK(s.syncs.size() >= 9);
    CHECK(s.syncs.size() <= 14);
}
