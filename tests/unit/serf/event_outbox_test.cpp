// Our user events go at once. The outbox shares or refuses only what the clock would lose.
#include "support/catch.hpp"
#include "unit/serf/core_fixture.hpp"

namespace memberlist::serf::event_outbox_test {

// A core among `members`. The test plays the node, which carries out the rounds of sharing.
struct Sender : Fixture {
    explicit Sender(std::size_t members = 5, CoreConfig config = {}) : Fixture(std::move(config)) {
        for (std::size_t i = 1; i < members; ++i) join("n" + std::to_string(i));
        core->take_outputs();
    }
    // Returns how many the core has accepted.
    std::size_t send(std::size_t count) {
        std::size_t accepted = 0;
        for (std::size_t i = 0; i < count; ++i) {
            const auto sent = core->send_event(now, std::to_string(++number), {}, false);
            if (!sent) REQUIRE(sent.error().code == Errc::limit_exceeded);
            if (sent) ++accepted;
        }
        collect();
        return accepted;
    }
    void end_round(std::size_t reached, std::size_t missed) {
        core->on_shared(now, {reached, missed});
        collect();
    }
    void gossip_all() {
        while (gossip() > 0) continue;
        collect();
    }
    void gossip_after(Duration time) {
        now += time;
        gossip();
        collect();
    }
    // Our events of these times come back from a member. The n-th event has the time n.
    void echo(LamportTime first, LamportTime last) {
        for (LamportTime time = first; time <= last; ++time)
            receive(MessageType::user_event,
                    UserEventMessage{.time = time, .name = std::to_string(time), .payload = {}});
    }
    // Returns how many events a leave gives up, if a member takes the leave's state.
    std::size_t leave() {
        const LamportTime intent = core->stats().member_time;
        core->leave(now);
        core->on_intent_sent(now, intent);
        pass(1s);
        core->merge_state(now, core->state(), OldEvents::report);
        core->on_node_left(now);
        pass(10s);
        collect();
        return given_up.value();
    }
    std::size_t warnings_with(std::string_view text) const {
        return static_cast<std::size_t>(std::ranges::count_if(
            log, [&](const std::string& line) { return line.find(text) != std::string::npos; }));
    }
    void collect() {
        for (const Output& output : core->take_outputs()) {
            if (const auto* round = std::get_if<ShareState>(&output)) rounds.push_back(*round);
            if (const auto* end = std::get_if<HandedOver>(&output)) stops.push_back(end->outcome);
            if (const auto* line = std::get_if<WriteLog>(&output)) log.push_back(line->text);
            if (const auto* left = std::get_if<LeaveOver>(&output)) given_up = left->unsent_events;
            const auto* const delivery = std::get_if<Deliver>(&output);
            if (delivery != nullptr && std::holds_alternative<UserEvent>(delivery->event)) ++reported;
        }
    }

    std::size_t number = 0;
    std::size_t reported = 0;
    std::vector<ShareState> rounds;
    std::vector<Errc> stops;
    Names log;
    std::optional<std::size_t> given_up;
};

TEST_CASE("a full outbox refuses an event, and keeps the others in order") {
    CoreConfig config;
    config.has_seeds = true;
    Fixture f(config);
    for (std::size_t i = 0; i < 16'384; ++i) REQUIRE(f.core->send_event(f.now, std::to_string(i), {}, false));
    CHECK(f.core->send_event(f.now, "more", {}, false).error().code == Errc::limit_exceeded);
    CHECK(f.core->stats().queued_events == 16'384);
    CHECK(f.told().empty());
    f.core->on_contact(f.now, Contact::failed);
    const Names told = f.told();
    REQUIRE(told.size() == 16'384);
    CHECK(told.back() == "user 16383 ");
}

TEST_CASE("a flood of others' events does not delay ours") {
    Fixture f;
    f.join("a");
    for (LamportTime time = 1; time <= 400; ++time)
        f.receive(MessageType::user_event, UserEventMessage{.time = time, .name = "theirs", .payload = {}});
    f.told();
    for (const char* name : {"first", "second"}) REQUIRE(f.core->send_event(f.now, name, {}, false));
    CHECK(f.told() == Names{"user first ", "user second "});
}

TEST_CASE("a flow that comes back is neither shared nor refused") {
    Sender s(GENERATE(5U, 150U));
    for (LamportTime first = 1; first < 3'000; first += 100) {
        REQUIRE(s.send(100) == 100);
        s.gossip_all();
        s.echo(first + 4, first + 99);
    }
    CHECK(s.reported == 3'000);
    CHECK(s.rounds.empty());
}

TEST_CASE("many unconfirmed events are not shared while the clock is far from outdating them") {
    Sender s;
    for (LamportTime first = 1; first < 1'000; first += 100) {
        s.send(100);
        s.echo(first - 1, first + 98);
    }
    s.send(300);
    CHECK(s.rounds.empty());
    s.send(200);
    CHECK(s.rounds.size() == 1);
}

TEST_CASE("a burst is shared batch by batch, and its rest once it has ended") {
    Sender s(64);
    CHECK(s.send(1'200) == 1'200);
    CHECK(s.reported == 504);
    REQUIRE(s.rounds.size() == 1);
    CHECK(s.rounds[0].timeout < destructor_patience);
    s.end_round(63, 0);
    CHECK(s.reported == 1'008);
    s.end_round(63, 0);
    CHECK(s.reported == 1'200);
    s.gossip_after(50ms);
    CHECK(s.rounds.size() == 2);
    s.gossip_after(50ms);
    REQUIRE(s.rounds.size() == 3);
    SECTION("gossip then has nothing left to do") {
        s.end_round(63, 0);
        CHECK_FALSE(s.core->has_gossip());
    }
    SECTION("gossip goes on for a member that was missed") {
        s.end_round(62, 1);
        CHECK(s.core->stats().queued_events == 192);
    }
    SECTION("an event does not wait for that round, and is gossiped") {
        s.send(1);
        CHECK(s.reported == 1'201);
        s.end_round(63, 0);
        CHECK(s.core->stats().queued_events == 193);
    }
    s.gossip_after(1s);
    CHECK(s.rounds.size() == 3);
    CHECK(s.core->stats().excess_messages == 0);
}

TEST_CASE("a few events that gossip has passed over are shared, not lost") {
    Sender s;
    s.send(512 - 400);
    s.echo(2, 112);
    for (LamportTime first = 113; first < 512; first += 100) {
        s.send(100);
        s.echo(first, first + 99);
    }
    CHECK(s.rounds.empty());
    CHECK(s.send(1) == 1);
    CHECK(s.rounds.size() == 1);
}

TEST_CASE("a member that sends little does not share because others send much") {
    Sender s;
    s.send(1);
    s.receive(MessageType::user_event, UserEventMessage{.time = 512, .name = "theirs", .payload = {}});
    CHECK(s.send(1) == 1);
    CHECK(s.rounds.empty());
    CHECK(s.warnings_with("gave up a user event") == 1);
}

TEST_CASE("a large cluster refuses only an event that would outdate one that was never gossiped") {
    Sender s(65);
    CHECK(s.send(2'000) == 512);
    CHECK(s.reported == 512);
    s.gossip_all();
    CHECK(s.send(2'000) == 512);
    CHECK(s.rounds.empty());
}

TEST_CASE("events that are too large for gossip do not block later ones") {
    CoreConfig config;
    config.gossip_bytes_max = 10;
    Sender s(65, config);
    CHECK(s.send(600) == 600);
}

TEST_CASE("after a round that has reached fewer than half, events go at once for a minute") {
    Sender s;
    s.send(1'100);
    SECTION("half is enough") {
        s.end_round(2, 2);
        CHECK(s.warnings_with("2 members did not take") == 1);
        CHECK(s.rounds.size() == 2);
    }
    SECTION("fewer") {
        s.end_round(1, 3);
        CHECK(s.reported == 1'100);
        CHECK(s.warnings_with("3 members did not take") == 1);
        CHECK(s.send(1) == 0);
        s.gossip_all();
        s.now += 59s;
        CHECK(s.send(600) == 512);
        CHECK(s.rounds.size() == 1);
        s.now += 1s;
        CHECK(s.send(600) == 600);
        CHECK(s.rounds.size() == 2);
    }
}

TEST_CASE("if rounds cannot keep up, they finish the accepted events, and pause if they are slow") {
    Sender s;
    s.send(2'100);
    s.now += 1'600ms;
    s.end_round(4, 0);
    CHECK(s.send(1) == 1);
    s.now += 1'600ms;
    s.end_round(4, 0);
    const bool is_slow = GENERATE(true, false);
    s.now += is_slow ? 800ms : 100ms;
    CHECK(s.send(1) == 0);
    s.end_round(4, 0);
    CHECK(s.reported == 4 * 504);
    s.end_round(4, 0);
    s.gossip_after(1s);
    s.end_round(4, 0);
    CHECK(s.reported == 2'101);
    CHECK(s.core->stats().excess_messages == 0);
    CHECK(s.send(600) == (is_slow ? 512 : 600));
    CHECK(s.rounds.size() == (is_slow ? 5 : 6));
}

TEST_CASE("the events that wait for a round are still reported if the last peer leaves meanwhile") {
    Sender s(2);
    s.send(2'000);
    s.leave_intent(5, "n1");
    s.lose("n1");
    s.end_round(0, 1);
    CHECK(s.reported == 2'000);
    CHECK(s.core->stats().excess_messages == 0);
}

TEST_CASE("a leave counts the events that a failed round has just lost, but not those of long ago") {
    Sender s;
    s.send(2'000);
    s.end_round(0, 4);
    const bool is_recent = GENERATE(true, false);
    s.now += is_recent ? 10s : 61s;
    CHECK(s.leave() == (is_recent ? 2'000U - 512 : 0));
}

TEST_CASE("a stop shares the last events with 16 members, in a cluster of any size") {
    Sender s(GENERATE(5U, 150U));
    s.send(1);
    const Errc expected = GENERATE(Errc::ok, Errc::no_response);
    s.core->hand_over(s.now, OpId{7});
    s.collect();
    REQUIRE(s.rounds.size() == 1);
    CHECK(s.rounds[0].members_max == 16);
    CHECK(s.stops.empty());
    s.end_round(expected == Errc::ok ? 1 : 0, 3);
    CHECK(s.stops.empty() == (expected != Errc::ok));
    s.gossip_all();
    CHECK(s.stops == std::vector{expected});
    CHECK(s.rounds.size() == 1);
}

TEST_CASE("if a stop's round reaches nobody, gossip can still save the events") {
    Sender s;
    s.send(1);
    s.core->hand_over(s.now, OpId{7});
    s.end_round(0, 4);
    s.gossip_after(200ms);
    s.echo(1, 1);
    s.gossip_after(200ms);
    CHECK(s.stops == std::vector{Errc::ok});
}

TEST_CASE("a stop waits for the rounds of a burst, and needs none of its own") {
    Sender s;
    s.send(600);
    s.core->hand_over(s.now, OpId{7});
    s.end_round(4, 0);
    CHECK(s.stops.empty());
    s.end_round(4, 0);
    CHECK(s.stops == std::vector{Errc::ok});
    CHECK(s.rounds.size() == 2);
}

TEST_CASE("a backlog is logged, at most twice a minute") {
    Sender s(150);
    s.send(100);
    s.gossip_after(0s);
    CHECK(s.warnings_with("backlog") == 0);
    s.send(400);
    for (int second = 0; second < 60; ++second) s.gossip_after(1s);
    CHECK(s.warnings_with("backlog") == 2);
}

}  // namespace memberlist::serf::event_outbox_test
