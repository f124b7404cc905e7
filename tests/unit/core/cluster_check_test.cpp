#include "core/sync/cluster_check.hpp"

#include "support/catch.hpp"
#include "support/swim_script.hpp"

using namespace memberlist;
using namespace memberlist::test;
using core::ClusterMatch;

namespace {

struct Listed {
    std::string name;
    SocketAddress address;
    NodeState state = NodeState::alive;
};

// Judges a node at the address of "n2", which we lost, by the members that it lists.
ClusterMatch judge(const SwimScript& s, const std::vector<Listed>& table) {
    static const Bytes versions{1, 5, 2, 0, 0, 0};
    wire::PushPull reply;
    for (const Listed& member : table) {
        reply.nodes.push_back({.name = member.name,
                               .address = member.address.ip.wire_bytes(),
                               .port = member.address.port,
                               .meta = {},
                               .incarnation = 1,
                               .state = static_cast<std::int64_t>(member.state),
                               .versions = BytesView(versions)});
    }
    core::ClusterCheck check(s.swim.state(), "n2", SwimScript::address_of("n2"));
    const std::size_t per_step = s.swim.state().config.merge_entries_per_step;
    for (std::size_t read = 0;; read += per_step) {
        if (const auto verdict = check.advance(reply)) return *verdict;
        REQUIRE(read + per_step < table.size());
    }
}

Listed home(std::string_view name, NodeState state = NodeState::alive) {
    return {std::string(name), SwimScript::address_of(name), state};
}

}  // namespace

TEST_CASE("a node that lists us at our address, in any state, belongs to our cluster") {
    const SwimScript s;
    const auto state = GENERATE(NodeState::alive, NodeState::suspect, NodeState::dead, NodeState::left);
    const Listed stranger{"web", at("10.9.9.9:7946")};
    CHECK(judge(s, {home("n2"), stranger, {"self", at("10.0.0.1:7946"), state}}) == ClusterMatch::ours);
    CHECK(judge(s, {home("n2"), stranger, {"self", at("10.0.0.7:7946"), state}}) == ClusterMatch::ambiguous);
}

TEST_CASE("a node that lists only itself belongs to our cluster if it has the expected name") {
    const SwimScript s;
    CHECK(judge(s, {home("n2")}) == ClusterMatch::ours);
    CHECK(judge(s, {{"web", SwimScript::address_of("n2")}}) == ClusterMatch::foreign);
    CHECK(is_foreign(judge(s, {{"n2", at("10.0.0.2:7947")}})));
    CHECK(judge(s, {}) == ClusterMatch::foreign);
}

TEST_CASE("a stranger has peers only if they are living") {
    const SwimScript s;
    const auto state = GENERATE(NodeState::alive, NodeState::suspect, NodeState::dead, NodeState::left);
    const bool is_living = state == NodeState::alive || state == NodeState::suspect;
    CHECK(judge(s, {{"web", SwimScript::address_of("n2")}, {"db", at("10.9.9.9:7946"), state}}) ==
          (is_living ? ClusterMatch::foreign_with_peers : ClusterMatch::foreign));
}

TEST_CASE("a node belongs to our cluster if it lists a member of ours by name and address") {
    SwimScript s;
    s.alive("n3");
    s.alive("n4");
    s.dead("n4", 1, "n3");
    s.run_for(90s);
    s.alive("n3", 2);
    REQUIRE_FALSE(s.knows("n4"));
    CHECK(judge(s, {home("n2"), home("n3")}) == ClusterMatch::ours);
    CHECK(judge(s, {home("n2"), home("n4")}) == ClusterMatch::ours);  // we remember it as lost
    const Listed stranger{"web", at("10.9.9.9:7946")};
    CHECK(judge(s, {home("n2"), home("n4"), stranger}) == ClusterMatch::ambiguous);
    CHECK(judge(s, {home("n2"), home("n3", NodeState::left), stranger}) == ClusterMatch::ambiguous);
    CHECK(judge(s, {home("n2"), {"n3", at("10.9.0.3:7946")}, {"n4", at("10.9.0.4:7946")}}) ==
          ClusterMatch::ambiguous);
    CHECK(judge(s, {{"new name", SwimScript::address_of("n2")}, home("n3")}) == ClusterMatch::ours);
}

TEST_CASE("a member that a node lists as dead vouches for it only if it was ours before the partition") {
    SwimScript s;
    s.alive("n2");
    s.alive("n3");
    s.dead("n2", 1, "n3");
    s.run_for(10ms);
    s.alive("n4");
    const Listed stranger{"web", at("10.9.9.9:7946")};
    CHECK(judge(s, {home("n2"), home("n3", NodeState::dead), stranger}) == ClusterMatch::ours);
    CHECK(judge(s, {home("n2"), home("n4", NodeState::dead), stranger}) == ClusterMatch::ambiguous);
}

TEST_CASE("a member that left us is no stranger in a node's table, and no proof either") {
    SwimScript s;
    s.alive("n3");
    s.answer_next_ping();
    s.dead("n3", 1, "n3");
    s.run_for(90s);
    REQUIRE_FALSE(s.knows("n3"));
    REQUIRE(s.swim.state().former.find("n3") != nullptr);
    CHECK(judge(s, {home("n2"), home("n3")}) == ClusterMatch::ours);
    CHECK(judge(s, {home("n2"), {"n3", at("10.9.0.3:7946")}}) == ClusterMatch::ambiguous);
    CHECK(judge(s, {home("n2"), home("n3"), {"web", at("10.9.9.9:7946")}}) == ClusterMatch::ambiguous);
    CHECK(judge(s, {{"web", SwimScript::address_of("n2")}, home("n3")}) == ClusterMatch::ambiguous);
}

TEST_CASE("the verdict does not depend on how many entries are read at a time") {
    core::SwimConfig config;
    config.merge_entries_per_step = GENERATE(1U, 3U, 9U, 10U, 11U, 12U);
    SwimScript s(config);
    s.alive("n3");
    std::vector<Listed> table{home("n2")};
    for (int i = 0; i < 9; ++i) table.push_back({"n" + std::to_string(i), at("10.9.0.1:7946")});
    CHECK(judge(s, table) == ClusterMatch::ambiguous);
    table.push_back(home("n3"));
    CHECK(judge(s, table) == ClusterMatch::ours);
}
