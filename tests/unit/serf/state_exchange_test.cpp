// Serf's part of a push/pull when it is unusual: large, incomplete, or malformed in places.
#include "serf/core/replay_window.hpp"
#include "serf/core/state_codec.hpp"
#include "support/catch.hpp"
#include "unit/serf/core_fixture.hpp"

namespace memberlist::serf::state_exchange_test {

using namespace std::string_view_literals;

// A state whose only field is a list of `size` elements, which `write` writes.
template <class Write>
Bytes state_with(std::string_view field, std::uint32_t size, const Write& write) {
    Bytes state{static_cast<std::uint8_t>(MessageType::push_pull)};
    msgpack::Writer writer(state);
    writer.write_map_head(1);
    writer.write(field);
    writer.write_array_head(size);
    write(writer);
    writer.finish();
    return state;
}

// Leaves out the list of events if there are none.
void begin_slot(msgpack::Writer& writer, LamportTime time, std::uint32_t events) {
    writer.write_map_head(events == 0 ? 1 : 2);
    writer.write("LTime"sv);
    writer.write(time);
    if (events == 0) return;
    writer.write("Events"sv);
    writer.write_array_head(events);
}

void write_event(msgpack::Writer& writer, std::string_view name) {
    msgpack::write_struct(writer, PastEvent{.name = name, .payload = {}});
}

Names events_from(BytesView state) {
    Fixture f;
    f.core->merge_state(f.now, state, OldEvents::report);
    f.pass(1s);
    return f.told();
}

TEST_CASE("a join that asks for a replay reports the events in the state of a stranger") {
    ReplayWindow window({.has_seeds = true});
    window.begin_join(Replay::all);
    CHECK(window.on_state(TimePoint(1h), true, [] { return false; }) == OldEvents::report);
}

TEST_CASE("of a state with more times than our history holds, the latest are reported") {
    const Names told = events_from(state_with("Events", 514, [](msgpack::Writer& writer) {
        for (LamportTime time = 1; time <= 514; ++time) {
            begin_slot(writer, time, 1);
            write_event(writer, std::to_string(time));
        }
    }));
    REQUIRE(told.size() == CoreLimits::history_slots);
    CHECK(told.front() == "user 3 ");
}

TEST_CASE("times without events displace no event of a state") {
    const Bytes state = state_with("Events", 514, [](msgpack::Writer& writer) {
        begin_slot(writer, 1, 1);
        write_event(writer, "e");
        for (LamportTime time = 2; time <= 514; ++time) begin_slot(writer, time, 0);
    });
    CHECK(events_from(state) == Names{"user e "});
}

TEST_CASE("a malformed event in a state hides only the remaining events of its time") {
    const Bytes state = state_with("Events", 2, [](msgpack::Writer& writer) {
        begin_slot(writer, 1, 3);
        write_event(writer, "before");
        writer.write(true);
        write_event(writer, "behind");
        begin_slot(writer, 2, 1);
        write_event(writer, "later");
    });
    CHECK(events_from(state) == Names{"user before ", "user later "});
}

TEST_CASE("an event of a state that takes two steps to read is reported once") {
    const Bytes state = state_with("Events", 1, [](msgpack::Writer& writer) {
        constexpr std::uint32_t values = 60'000;  // read for the slot, and again for the event
        begin_slot(writer, 1, 1);
        writer.write_map_head(2);
        writer.write("Unknown"sv);
        writer.write_array_head(values);
        for (std::uint32_t i = 0; i < values; ++i) writer.write_nil();
        writer.write("Name"sv);
        writer.write("e"sv);
    });
    CHECK(events_from(state) == Names{"user e "});
}

TEST_CASE("a value that is no name among those who left counts as no intent") {
    Fixture f;
    const LamportTime before = f.core->stats().member_time;
    const Bytes state = state_with("LeftMembers", 1, [](msgpack::Writer& writer) { writer.write(true); });
    f.core->merge_state(f.now, state, OldEvents::report);
    f.pass(1s);
    CHECK(f.core->stats().member_time == before);
}

TEST_CASE("a member has left, not failed, if a state that still waits says so") {
    Fixture f;
    f.join("a");
    f.told();
    const Bytes state = state_with("LeftMembers", 1, [](msgpack::Writer& writer) { writer.write("a"sv); });
    f.core->merge_state(f.now, state, OldEvents::report);
    Node node = Fixture::node("a");
    node.state = NodeState::left;
    f.core->on_gone(f.now, node);
    CHECK(f.told() == Names{"member-leave a"});
}

TEST_CASE("a state that is cut off anywhere is counted as malformed") {
    Fixture f;
    const Bytes state = state_with("LeftMembers", 1, [](msgpack::Writer& writer) { writer.write("a"sv); });
    for (std::size_t size = 1; size < state.size(); ++size) {
        f.core->merge_state(f.now, BytesView(state).first(size), OldEvents::report);
        CHECK(f.core->stats().malformed_messages == size);
    }
}

TEST_CASE("a state that is empty, cut off or of another type has no members") {
    Bytes state = Fixture().core->state();
    REQUIRE(state_has_member(state, "us"));
    CHECK_FALSE(state_has_member({}, "us"));
    for (std::size_t cut = 1; cut <= 20; ++cut)
        CHECK_FALSE(state_has_member(BytesView(state).first(state.size() - cut), "us"));
    state.at(0) = static_cast<std::uint8_t>(MessageType::query);
    CHECK_FALSE(state_has_member(state, "us"));
}

TEST_CASE("a state that has room for all members causes no warning") {
    const Fixture f;
    CHECK(state_has_member(f.core->state(), "us"));
    CHECK_FALSE(f.core->has_outputs());
}

TEST_CASE("our state names at most 1024 members of our last run") {
    Snapshot last_run;
    for (int i = 0; i < 1'030; ++i) last_run.nodes.emplace(std::to_string(i), "10.0.0.9:7946");
    const Fixture f;
    f.core->remember(last_run);
    std::size_t others = 0;
    state_has_any(f.core->state(), [&](std::string_view name) {
        if (name != "us") ++others;
        return false;
    });
    CHECK(others == 1'024);
}

}  // namespace memberlist::serf::state_exchange_test
