// Merging a peer's table and encoding our own, a slice at a time.
#include "core/sync/table_merge.hpp"

#include "support/catch.hpp"
#include "support/swim_script.hpp"

using namespace memberlist;
using namespace memberlist::test;

namespace {

const Bytes fitting_versions{1, 5, 2, 0, 0, 0};

// Owns what its entries point to.
class Table {
public:
    void add(std::string name, NodeState state, std::uint32_t incarnation, std::uint8_t host = 50,
             std::string_view meta = {}) {
        names_.push_back(std::make_unique<std::string>(std::move(name)));
        bytes_.push_back(std::make_unique<Bytes>(Bytes{10, 0, 0, host}));
        const BytesView address(*bytes_.back());
        bytes_.push_back(std::make_unique<Bytes>(to_bytes(meta)));
        message_.nodes.push_back({.name = *names_.back(),
                                  .address = address,
                                  .port = 7946,
                                  .meta = meta.empty() ? wire::NilableBytes{} : BytesView(*bytes_.back()),
                                  .incarnation = incarnation,
                                  .state = static_cast<std::int64_t>(state),
                                  .versions = BytesView(fitting_versions)});
    }
    const wire::PushPull& message() const { return message_; }

private:
    std::vector<std::unique_ptr<std::string>> names_;
    std::vector<std::unique_ptr<Bytes>> bytes_;
    wire::PushPull message_;
};

// Every kind of news about eight known and eight new members.
Table all_kinds_of_news() {
    Table table;
    for (std::uint32_t i = 0; i < 16; ++i) {
        const auto state = static_cast<NodeState>(i % 4);
        const auto host = static_cast<std::uint8_t>(i + 1);
        table.add("n" + std::to_string(i + 1), state, 2 + i / 4, host, i % 3 == 0 ? "new meta" : "");
    }
    table.add("self", NodeState::dead, 5, 1);
    return table;
}

core::SwimConfig in_slices_of(std::size_t entries, std::size_t effects) {
    core::SwimConfig config;
    config.merge_entries_per_step = entries;
    config.merge_effects_per_step = effects;
    return config;
}

// The members and what was reported of them.
std::string outcome(const SwimScript& s) {
    std::string text;
    for (const core::MemberId id : s.swim.state().members.all()) {
        const core::Member& m = s.swim.state().members[id];
        text += std::string(m.name()) + " " + std::string(node_state_name(m.state)) + " " +
                std::to_string(m.incarnation) + " " + std::string(as_text(m.meta())) + "\n";
    }
    for (const Event& event : s.events) text += std::to_string(event.index()) + " ";
    return text + std::to_string(s.queued());
}

}  // namespace

TEST_CASE("a merge in slices has the result and the events of one in a single step", "[core][merge]") {
    const Table table = all_kinds_of_news();
    std::string expected;
    for (const auto& [entries, effects] :
         {std::pair<std::size_t, std::size_t>{1000, 1000}, {1, 1000}, {3, 1000}, {1000, 1}}) {
        SwimScript s(in_slices_of(entries, effects));
        for (int i = 1; i <= 8; ++i) s.alive("n" + std::to_string(i));
        s.events.clear();
        REQUIRE(merge_all(s.swim, s.now, at("10.0.0.99:7946"), table.message(), false, s.effects));
        s.collect();
        if (expected.empty()) expected = outcome(s);
        CHECK(outcome(s) == expected);
    }
    CHECK(expected.find("n9 alive") != std::string::npos);
}

TEST_CASE("one step of a merge is bounded in entries and in effects", "[core][merge]") {
    constexpr std::size_t members = 500;
    Table table;
    for (std::size_t i = 0; i < members; ++i) table.add("new-" + std::to_string(i), NodeState::alive, 1);
    SwimScript s(in_slices_of(100, 20));
    core::TableMerge merge(false, StreamRole::dialed);
    std::size_t steps = 0;
    for (bool is_over = false; !is_over; ++steps) {
        const std::size_t before = s.swim.state().members.size();
        const auto merged = s.swim.merge(s.now, at("10.0.0.99:7946"), table.message(), merge, s.effects);
        REQUIRE(merged);
        is_over = *merged;
        CHECK(s.effects.list().size() <= 20 + 2);
        CHECK(s.swim.state().members.size() - before <= 20);
        s.collect();
    }
    CHECK(s.swim.state().members.size() == members + 1);
    CHECK(steps >= members / 20);
}

TEST_CASE("an answer proves one member at the address that we dialed, and none at that of a caller",
          "[core][merge]") {
    Table table;
    for (int i = 0; i < 50; ++i) table.add("invented-" + std::to_string(i), NodeState::alive, 1, 66);
    const auto heard_by = [&](StreamRole role) {
        SwimScript s;
        core::TableMerge merge(false, role);
        REQUIRE(s.swim.merge(s.now, at("10.0.0.66:7946"), table.message(), merge, s.effects));
        const auto& members = s.swim.state().members;
        return std::count_if(members.all().begin(), members.all().end(),
                             [&](core::MemberId id) { return members[id].has_answered; });
    };
    CHECK(heard_by(StreamRole::dialed) == 1);
    CHECK(heard_by(StreamRole::accepted) == 0);
}

TEST_CASE("many entries about one member cause a few events, and the newest counts", "[core][merge]") {
    Table table;
    for (std::uint32_t i = 2; i <= 10'000; ++i)
        table.add("n2", NodeState::alive, i, 2, "meta " + std::to_string(i));
    table.add("n3", NodeState::alive, 1, 3);
    SwimScript s;
    s.alive("n2");
    s.events.clear();
    REQUIRE(merge_all(s.swim, s.now, at("10.0.0.99:7946"), table.message(), false, s.effects));
    s.collect();
    CHECK(s.member("n2").incarnation == 10'000);
    CHECK(as_text(s.member("n2").meta()) == "meta 10000");
    CHECK(s.knows("n3"));
    CHECK(s.events.size() == 3 + 64);  // the first update, those in their order, the newest, and n3
}

TEST_CASE("many refused entries about one member cost little work and no lasting memory", "[core][merge]") {
    constexpr std::size_t entries = 30'000;
    Table table;
    for (std::size_t i = 0; i < entries; ++i) table.add("n2", NodeState::alive, 1, 66);
    SwimScript s;
    s.alive("n2");
    // The second merge causes no event, because the conflict has just been reported.
    for (std::size_t merges = 1; merges <= 2; ++merges) {
        REQUIRE(merge_all(s.swim, s.now, at("10.0.0.99:7946"), table.message(), false, s.effects));
        CHECK(s.swim.state().counters.name_conflicts == merges * (2 + 64));
        CHECK(s.swim.state().drops.total() == merges * entries);
        CHECK(s.swim.state().members.by_name().places() < entries);
    }
}

TEST_CASE("a few entries about members that have changed are merged in their order", "[core][merge]") {
    Table table;
    table.add("new", NodeState::alive, 1, 3);
    table.add("new", NodeState::suspect, 1, 3);
    table.add("n2", NodeState::suspect, 1, 2);
    SwimScript s;
    s.alive("n2");
    s.events.clear();
    REQUIRE(merge_all(s.swim, s.now, at("10.0.0.99:7946"), table.message(), false, s.effects));
    s.collect();
    const auto suspected = s.events_of<NodeSuspected>();
    REQUIRE(suspected.size() == 2);
    CHECK(suspected[0].node.name == "new");
    CHECK(suspected[1].node.name == "n2");
}

TEST_CASE("many entries that accuse us are refuted a few times", "[core][merge]") {
    Table table;
    for (std::uint32_t i = 1; i <= 10'000; ++i) table.add("self", NodeState::dead, i, 1);
    SwimScript s;
    REQUIRE(merge_all(s.swim, s.now, at("10.0.0.99:7946"), table.message(), false, s.effects));
    CHECK(s.swim.state().counters.refutations == 2 + 64);
    CHECK(s.member("self").incarnation == 10'001);
}

TEST_CASE("our state leaves out members that are removed while it is encoded", "[core][merge]") {
    core::SwimConfig config;
    config.members_encoded_per_step = 2;
    config.gossip_to_the_dead_time = 1s;
    SwimScript s(config);
    for (int i = 2; i <= 9; ++i) s.alive("n" + std::to_string(i));
    for (int i = 2; i <= 8; ++i) s.dead("n" + std::to_string(i), 1, "n9");
    core::LocalState state(false);
    REQUIRE_FALSE(s.swim.encode(state));
    s.run_for(60s);  // the dead are forgotten
    REQUIRE(s.swim.state().members.size() < 9);
    s.alive("late", 1, "10.0.0.77:7946");
    while (!s.swim.encode(state)) {
    }
    const auto decoded = wire::decode_stream_message(state.message, {});
    REQUIRE(decoded);
    const auto& told = std::get<wire::PushPull>(*decoded);
    CHECK(told.nodes.size() < 9);
    for (const auto& node : told.nodes) CHECK(node.name.size() > 1);
}

TEST_CASE("only a large backlog of gossip is forgotten with its members", "[core][merge]") {
    const std::size_t members = GENERATE(2'000U, 10'000U);
    Table table;
    for (const NodeState state : {NodeState::alive, NodeState::left}) {
        for (std::size_t i = 0; i < members; ++i) table.add("new-" + std::to_string(i), state, 1);
    }
    SwimScript s;
    REQUIRE(merge_all(s.swim, s.now, at("10.0.0.99:7946"), table.message(), false, s.effects));
    const std::size_t queued = s.queued();
    REQUIRE(queued >= members);
    s.run_for(60s);
    REQUIRE(s.swim.state().members.size() == 1);
    CHECK(s.queued() == std::min<std::size_t>(queued, 4'096));
}

TEST_CASE("a state waits for the events of its members, except Serf's, which explains their leaves") {
    UpperLayer layer;
    SwimScript s;
    const bool is_under_serf = GENERATE(true, false);
    if (is_under_serf)
        s.swim.attach_layer(
            s.now, {.layer = &layer, .policy = serf_policy, .reconnect_interval = 1h, .previous = {}});
    Table table;
    table.add("n1", NodeState::alive, 1);
    wire::PushPull remote = table.message();
    remote.user_state = as_bytes("state");
    core::TableMerge merge(false, StreamRole::accepted);
    CHECK(s.swim.merge(s.now, at("10.0.0.50:7946"), remote, merge, s.effects).value() == is_under_serf);
}

TEST_CASE("the admission policy sees no unreadable member, and no list beyond the limit") {
    struct : AdmissionPolicy {
        std::error_code on_merge(std::span<const Node> peers) override {
            seen = peers.size();
            return {};
        }
        std::size_t seen = 0;
    } policy;
    core::SwimConfig config;
    config.limits.members_bytes = 10'000;
    SwimScript s(config, {.admission = &policy});
    const bool is_too_long = GENERATE(false, true);
    Table table;
    table.add("odd", static_cast<NodeState>(9), 1);
    for (int i = 0; i < (is_too_long ? 1'000 : 2); ++i)
        table.add("m" + std::to_string(i), NodeState::alive, 1);
    const auto merged = merge_all(s.swim, s.now, at("10.0.0.50:7946"), table.message(), true, s.effects);
    CHECK(merged.has_value() != is_too_long);
    CHECK(policy.seen == (is_too_long ? 0 : 2));
}
