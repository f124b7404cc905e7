// What one core makes of reports about members, and of its own leave.
#include "support/catch.hpp"
#include "unit/serf/core_fixture.hpp"

namespace memberlist::serf::membership_test {

template <class Kind>
std::vector<Kind> take(Fixture& f) {
    std::vector<Kind> found;
    for (const Output& output : f.core->take_outputs()) {
        if (const auto* const wanted = std::get_if<Kind>(&output)) found.push_back(*wanted);
    }
    return found;
}

CoreConfig with_snapshot() {
    CoreConfig config;
    config.keeps_snapshot = true;
    return config;
}

TEST_CASE("reports about a node that is no member of Serf change nothing") {
    Fixture f(with_snapshot());
    const Node stranger = Fixture::node("stranger");
    const Bytes coordinate = f.core->acknowledgement();
    f.core->on_updated(f.now, stranger);
    f.core->on_answered(stranger.name, stranger.address);
    f.core->on_ping_complete(stranger, 10ms, coordinate);
    CHECK_FALSE(f.core->has_outputs());
    CHECK(f.core->acknowledgement() == coordinate);
}

TEST_CASE("a node moves away from a member at the same coordinate, but not from one without any") {
    Fixture f;
    f.join("a");
    const Bytes origin = f.core->acknowledgement();
    f.core->on_ping_complete(Fixture::node("a"), 10ms, {});
    CHECK(f.core->acknowledgement() == origin);
    f.core->on_ping_complete(Fixture::node("a"), 10ms, origin);
    CHECK(f.core->coordinates().ours().position != Coordinate().position);
    CHECK(f.core->stats().coordinate_resets == 0);
}

TEST_CASE("only a member's first answer from its own address goes into the snapshot") {
    Fixture f(with_snapshot());
    f.join("a");
    f.core->take_outputs();
    const auto notes_answer_from = [&](const std::string& name) {
        f.core->on_answered("a", Fixture::node(name).address);
        return !take<AppendSnapshot>(f).empty();
    };
    CHECK_FALSE(notes_answer_from("another"));
    CHECK(notes_answer_from("a"));
    CHECK_FALSE(notes_answer_from("a"));
}

TEST_CASE("a member that left is struck from the snapshot, and cannot fail afterwards") {
    Fixture f(with_snapshot());
    f.join("a");
    f.leave_intent(5, "a");
    f.core->take_outputs();
    f.lose("a");
    CHECK(take<AppendSnapshot>(f).at(0).lines == "not-alive: a\n");
    f.lose("a");
    CHECK(f.told().empty());
    CHECK(f.status("a") == MemberStatus::left);
}

TEST_CASE("of too many failed members that never answered, those that failed first are forgotten") {
    constexpr std::size_t room = 16;
    const auto name = [](std::size_t i) {
        return std::string(CoreLimits::gone_name_bytes / room, static_cast<char>('a' + i));
    };
    Fixture f;
    for (std::size_t i = 0; i < room + 3; ++i) {
        Node node = Fixture::node("a");
        node.name = name(i);
        f.now += 1ms;
        f.core->on_joined(f.now, node);
        f.core->on_gone(f.now, node);
    }
    for (std::size_t i = 0; i < 3; ++i) CHECK(f.status(name(i)) == MemberStatus::none);
    CHECK(f.core->stats().failed == room);
}

TEST_CASE("an intent about an unknown node is neither kept nor passed on unless it is the latest") {
    Fixture f;
    f.join_intent(5, "a");
    f.leave_intent(5, "a");
    f.leave_intent(4, "a");
    CHECK(f.gossip() == 1);
    f.join("a");
    CHECK(f.status("a") == MemberStatus::alive);
}

TEST_CASE("a full table of intents about unknown nodes causes a warning") {
    Fixture f;
    for (std::size_t i = 0; i < CoreLimits::recent_intents; ++i) f.join_intent(5, std::to_string(i));
    f.pass(CoreConfig().reap_interval);
    CHECK(take<WriteLog>(f).at(0).text.starts_with("ignoring joins and leaves of unknown nodes"));
}

TEST_CASE("a warning about names that stay too long is repeated once a minute") {
    Fixture f;
    for (int second = 0; second < 120; ++second) {
        f.join_intent(5, std::string(CoreLimits::name_bytes + 1, 'n'));
        f.pass(1s);
    }
    CHECK(take<WriteLog>(f).size() == 3);  // at once, after 15 s, and after 75 s
}

TEST_CASE("a leave is sent to each member after its gossip, and only in a cluster of fewer than ten") {
    const int members = GENERATE(9, 10);
    const std::size_t told = members == 9 ? 8U : 0U;
    Fixture f;
    for (int i = 1; i < members; ++i) f.join("m" + std::to_string(i));
    f.leave_intent(1, "m1");  // a member that is leaving, too, needs the intent as well
    while (f.core->stats().queued_intents > 0) REQUIRE(f.gossip() == 1);
    const LamportTime intent = f.core->stats().member_time;
    const auto check_copies = [&] {
        const std::vector<SendMessage> copies = f.sent();
        CHECK(copies.size() == told);
        // Older versions of Serf would gossip a copy with a later time for ever.
        for (const SendMessage& copy : copies)
            CHECK(decode_body<LeaveIntent>(BytesView(copy.message).subspan(1))->time == intent);
    };
    f.core->leave(f.now);
    CHECK(f.sent().empty());
    CHECK(f.core->stats().queued_intents == 1);
    f.core->on_intent_sent(f.now, intent);
    check_copies();
    f.pass(1s);
    check_copies();
}

TEST_CASE("a leave that we force on another member is only gossiped") {
    Fixture f;
    f.join("a");
    f.join("b");
    f.core->force_leave(f.now, "b", false);
    CHECK(f.sent().empty());
    CHECK(f.gossip() == 1);
}

TEST_CASE("a silent leave is sent to nobody") {
    Fixture f;
    f.join("a");
    f.core->leave(f.now, true);
    f.core->on_intent_sent(f.now, take<IntentSent>(f).at(0).intent);
    f.pass(1s);
    CHECK(f.sent().empty());
}

TEST_CASE("after a finished leave, another one ends at once, and sends nothing") {
    Fixture f;
    f.join("a");
    f.core->leave(f.now);
    f.core->on_intent_sent(f.now, f.core->stats().member_time - 1);
    f.pass(1s);
    // If the leave has overtaken our return, we end as failed.
    if (GENERATE(false, true)) f.join("us");
    f.lose("us");
    f.core->on_node_left(f.now);
    f.pass(10s);
    REQUIRE(take<LeaveOver>(f).size() == 1);

    const LamportTime time = f.core->stats().member_time;
    f.core->leave(f.now);
    CHECK(f.core->stats().member_time == time);
    const Outputs outputs = f.core->take_outputs();
    REQUIRE(outputs.size() == 1);
    CHECK(std::holds_alternative<LeaveOver>(outputs.front()));
}

TEST_CASE("a leave sends one intent, and goes on only when that one has been sent") {
    Fixture f;
    f.join("a");
    const LamportTime intent = f.core->stats().member_time;
    f.core->leave(f.now);
    f.core->leave(f.now);
    CHECK(f.gossip() == 1);
    f.core->on_intent_sent(f.now, f.core->force_leave(f.now, "b", false));
    f.pass(1s);
    CHECK(take<LeaveNode>(f).empty());
    f.core->on_intent_sent(f.now, intent);
    f.pass(1s);
    CHECK(take<LeaveNode>(f).size() == 1);
}

}  // namespace memberlist::serf::membership_test
