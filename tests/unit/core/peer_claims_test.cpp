// What a node concludes from its peers' tables and messages, and what it takes as proof.
#include "core/state/timing_profiles.hpp"
#include "support/catch.hpp"
#include "support/swim_script.hpp"

namespace memberlist::test::peer_claims_test {
namespace {

// A peer's record of a member at 10.0.0.2.
wire::PushNodeState record(std::string_view name, NodeState state = NodeState::alive) {
    static const Bytes address{10, 0, 0, 2};
    static const auto versions = core::version_bytes({});
    return {.name = name,
            .address = BytesView(address),
            .port = 7946,
            .meta = {},
            .incarnation = 1,
            .state = static_cast<std::int64_t>(state),
            .versions = BytesView(versions)};
}

// Merges the table that 10.0.0.2 sends in a join.
Result<core::TableMerge> join(SwimScript& s, const std::vector<wire::PushNodeState>& nodes,
                              StreamRole role = StreamRole::dialed) {
    const wire::PushPull table{.join = true, .nodes = nodes, .user_state = {}};
    core::TableMerge merge(true, role);
    for (;;) {
        const auto merged = s.swim.merge(s.now, at("10.0.0.2:7946"), table, merge, s.effects);
        s.collect();
        if (!merged) return merged.error();
        if (*merged) return merge;
    }
}

struct CountingPolicy final : AdmissionPolicy {
    std::error_code on_alive(const Node& peer) override {
        if (peer.name == "n2") ++questions_about_n2;
        return {};
    }
    std::error_code on_merge(std::span<const Node> peers) override {
        peers_shown = peers.size();
        return {};
    }

    int questions_about_n2 = 0;
    std::size_t peers_shown = 0;
};

TEST_CASE("the admission policy sees all of a table that is checked in slices") {
    core::SwimConfig config;
    config.merge_entries_per_step = 1;
    CountingPolicy policy;
    SwimScript s(config, {.admission = &policy});
    REQUIRE(join(s, {record("n2"), record("n3"), record("n4")}));
    CHECK(policy.peers_shown == 3);
}

TEST_CASE("the admission policy is asked even about a record that repeats what we know") {
    CountingPolicy policy;
    SwimScript s({}, {.admission = &policy});
    s.alive("n2");
    REQUIRE(join(s, {record("n2")}));
    CHECK(policy.questions_about_n2 == 2);
}

TEST_CASE("neither our own record nor a dead member makes an incompatible table fit") {
    const Bytes versions{9, 9, 9, 0, 0, 0};
    auto incompatible = record("n2");
    incompatible.versions = BytesView(versions);
    SwimScript s;
    CHECK_FALSE(join(s, {record("self"), incompatible}));
    CHECK_FALSE(join(s, {record("n3", NodeState::dead), incompatible}));
}

TEST_CASE("an unreadable record under our name does not count as our own") {
    auto unreadable = record("self");
    SECTION("without an address") { unreadable.address = {}; }
    SECTION("in an unknown state") { unreadable.state = 9; }
    SwimScript s;
    CHECK_FALSE(join(s, {unreadable}).value().own_record().has_value());
}

TEST_CASE("a joiner's table is not our cluster's if it is empty or has our name elsewhere") {
    SwimScript s;
    CHECK_FALSE(join(s, {}, StreamRole::accepted).value().is_from_our_cluster());
    CHECK_FALSE(join(s, {record("n2"), record("self")}, StreamRole::accepted).value().is_from_our_cluster());
    CHECK(join(s, {record("n2")}, StreamRole::accepted).value().is_from_our_cluster());
}

TEST_CASE("a reply from a member's address proves nothing if it lists the member as dead or elsewhere") {
    const Bytes elsewhere{10, 0, 0, 3};
    auto listed = record("n2");
    SECTION("dead") { listed = record("n2", NodeState::dead); }
    SECTION("elsewhere") { listed.address = BytesView(elsewhere); }
    SwimScript s;
    s.alive("n2");
    REQUIRE(join(s, {listed}));
    CHECK_FALSE(s.member("n2").has_answered);
}

TEST_CASE("a member that only the second reply to a join lists is disputed") {
    SwimScript s;
    REQUIRE(join(s, {record("n2")}));
    REQUIRE(join(s, {record("n2"), record("n3")}));
    CHECK(s.swim.state().disputed_members.size() == 1);
    CHECK(s.swim.state().disputed_members.contains("n3"));
}

TEST_CASE("at most 64 members are disputed, and none with an oversized name") {
    SwimScript s;
    REQUIRE(join(s, {record(std::string(513, 'x'), NodeState::suspect)}));
    CHECK(s.swim.state().disputed_members.empty());
    for (int i = 0; i < 70; ++i) REQUIRE(join(s, {record(std::to_string(i), NodeState::suspect)}));
    CHECK(s.swim.state().disputed_members.size() == 64);
}

TEST_CASE("a member that tables keep listing as a suspect is warned once per probe interval") {
    SwimScript s;
    auto suspect = record("n2", NodeState::suspect);
    for (; suspect.incarnation <= 3; ++suspect.incarnation) {
        s.alive("n2", suspect.incarnation);
        REQUIRE(join(s, {suspect}));
    }
    CHECK(s.events_of<NodeSuspected>().size() == 3);
    CHECK(s.sent_of(wire::MessageType::suspect).size() == 1);
}

TEST_CASE("claims that a member has moved and left do not erase where it has answered") {
    SwimScript s;
    REQUIRE(join(s, {record("n2")}));
    s.dead("n2", 1, "n2");
    s.alive("n2", 2, "10.0.0.3:7946");
    s.dead("n2", 2, "n2");
    CHECK(s.swim.state().former.has_answered_at("n2", at("10.0.0.2:7946")));
}

TEST_CASE("a member that has answered may grow into the reserve of a full table") {
    core::SwimConfig config;
    config.limits.members_bytes = 8'000;
    SwimScript s(config);
    REQUIRE(join(s, {record("n2")}));
    for (int i = 3; i < 250; ++i) s.alive("n" + std::to_string(i));
    for (const char* name : {"n3", "n2"}) s.alive(name, 2, {}, std::string(500, 'm'));
    CHECK(s.member("n2").meta().size() == 500);
    CHECK(s.member("n3").meta().empty());
}

TEST_CASE("an ack from a member's old address does not prove its new one") {
    SwimScript s;
    s.alive("n2");
    s.swim.verify(s.now, s.swim.state().members.find("n2").value(), s.effects);
    s.dead("n2", 1, "n2");
    s.alive("n2", 2, "10.0.0.3:7946");
    s.message(wire::Ack{.seq_no = s.sent.at(0).as<wire::Ping>().seq_no, .payload = {}}, "10.0.0.2:7946");
    CHECK_FALSE(s.member("n2").has_answered);
}

TEST_CASE("a burst of members to verify costs at most 64 pings") {
    SwimScript s;
    for (int i = 2; i < 80; ++i) {
        const std::string name = "n" + std::to_string(i);
        s.alive(name);
        s.swim.verify(s.now, s.swim.state().members.find(name).value(), s.effects);
    }
    s.collect();
    CHECK(s.sent_of(wire::MessageType::ping).size() == 64);
}

TEST_CASE("an address that several members claim belongs to the one that has answered there") {
    SwimScript s;
    s.alive("earlier", 1, "10.0.0.2:7946");
    REQUIRE(join(s, {record("n2")}));
    s.alive("later", 1, "10.0.0.2:7946");
    const core::Member* const found = s.swim.state().members.find_live(at("10.0.0.2:7946"));
    CHECK(found == &s.member("n2"));
}

TEST_CASE("a node outside its own allowed networks still lists itself") {
    core::SwimConfig config;
    config.allowed_networks = std::vector{*IpNetwork::parse("192.168.0.0/16")};
    CHECK(SwimScript(config).knows("self"));
}

TEST_CASE("our own metadata may grow although peers have filled the table") {
    struct Application final : Delegate {
        Bytes node_meta(std::size_t) override { return meta; }
        Bytes meta;
    } application;
    core::SwimConfig config;
    config.limits.members_bytes = 8'000;
    SwimScript s(config, {.delegate = &application});
    for (int i = 2; i < 250; ++i) s.alive("n" + std::to_string(i));
    application.meta.resize(500);
    s.swim.update(s.now, OpId{1}, s.effects);
    CHECK(s.member("self").meta().size() == 500);
}

TEST_CASE("the limit on incarnation jumps spares older claims and unknown members") {
    core::SwimConfig config;
    config.limits.incarnation_jump = 10;
    const core::IncarnationPolicy policy(config);
    CHECK_FALSE(policy.is_plausible(100, 1'000));
    CHECK(policy.is_plausible(100, 99));
    CHECK(policy.is_plausible(0, 1'000));
}

TEST_CASE("a member at one of the last incarnations can still be suspected") {
    SwimScript s;
    s.alive("n2", core::incarnation_last - 1);
    s.suspect("n2", core::incarnation_last - 1, "n3");
    CHECK(s.member("n2").state == NodeState::suspect);
}

TEST_CASE("in a cluster of our own, a crashed member may soon move, unless the user has set a time") {
    const bool is_set = GENERATE(false, true);
    core::SwimConfig config;
    if (is_set) config.dead_node_reclaim_time = 1h;
    core::use_own_cluster(config);
    CHECK(config.dead_node_reclaim_time == (is_set ? 3600s : 1s));
}

TEST_CASE("the upper layer hears only of a member's first answer") {
    struct Layer final : UpperLayer {
        void on_answered(std::string_view, const SocketAddress&) override { ++answers; }
        int answers = 0;
    } layer;
    core::SwimConfig config;
    config.heal_interval = 0s;
    SwimScript s(config);
    s.swim.attach_layer(s.now, {.layer = &layer, .reconnect_interval = 1h, .previous = {}});
    for (int i = 0; i < 2; ++i) REQUIRE(join(s, {record("n2")}));
    CHECK(layer.answers == 1);
}

}  // namespace
}  // namespace memberlist::test::peer_claims_test
