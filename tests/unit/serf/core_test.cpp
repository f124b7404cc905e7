// One core, fed with messages: the rules of Serf that a cluster in good health never shows.
#include "serf/core/core.hpp"

#include "support/catch.hpp"
#include "support/hex.hpp"
#include "unit/serf/core_fixture.hpp"

using namespace memberlist::serf;
using namespace std::chrono_literals;
using memberlist::as_bytes;
using memberlist::as_text;
using memberlist::Bytes;
using memberlist::BytesView;
using memberlist::Duration;
using memberlist::Node;

namespace {

constexpr LamportTime last_time = std::numeric_limits<LamportTime>::max();

}  // namespace

// --- members and intents -------------------------------------------------------------------------

TEST_CASE("an intent may come before the member is known") {
    Fixture f;
    f.leave_intent(5, "a");
    f.join_intent(7, "b");
    f.join("a");
    f.join("b");
    CHECK(f.status("a") == MemberStatus::leaving);
    f.leave_intent(6, "b");
    CHECK(f.status("b") == MemberStatus::alive);
    f.lose("a");
    CHECK(f.told() == Names{"member-join a", "member-join b", "member-leave a"});
}

TEST_CASE("a leave that is older than the last join has no effect") {
    Fixture f;
    f.join("a");
    f.join_intent(10, "a");
    f.leave_intent(10, "a");
    CHECK(f.status("a") == MemberStatus::alive);
    f.leave_intent(11, "a");
    CHECK(f.status("a") == MemberStatus::leaving);
    f.join_intent(12, "a");
    CHECK(f.status("a") == MemberStatus::alive);
}

TEST_CASE("a member that failed turns to left when its leave arrives late") {
    Fixture f;
    f.join("a");
    f.lose("a");
    f.leave_intent(3, "a");
    CHECK(f.status("a") == MemberStatus::left);
    CHECK(f.told() == Names{"member-join a", "member-failed a", "member-leave a"});
}

TEST_CASE("we refute that we left, with a later time, until we leave") {
    Fixture f;
    f.join("a");
    f.leave_intent(100, "us");
    CHECK(f.status("us") == MemberStatus::alive);
    const auto gossip = f.core->broadcasts(f.now, 2, 1'400);
    REQUIRE(gossip.size() == 1);
    const auto refutation = decode_body<JoinIntent>(BytesView(gossip.front()).subspan(1));
    CHECK(refutation->time == 101);
    CHECK(refutation->node == "us");
}

TEST_CASE("an intent is passed on once, as the bytes that arrived") {
    Fixture f;
    f.join("a");
    const Bytes odd =
        memberlist::test::from_hex("0183a44e6f6465a161a54c54696d6509a358595a01");  // a field XYZ
    f.core->on_message(f.now, odd);
    f.core->on_message(f.now, odd);
    CHECK(f.core->broadcasts(f.now, 2, 1'400) == std::vector<Bytes>{odd});
    CHECK(f.core->context().broadcasts.intents() == 1);
}

TEST_CASE("a prune forgets a member that is gone at once, and one that is there only if it leaves") {
    Fixture f;
    for (const char* const name : {"gone", "leaver", "here"}) f.join(name);
    f.lose("gone");
    f.leave_intent(5, "gone", true);
    CHECK(f.status("gone") == MemberStatus::none);
    f.leave_intent(6, "leaver", true);
    f.leave_intent(7, "here", true);
    f.lose("leaver");
    f.join_intent(8, "here");
    f.pass(10s);
    CHECK(f.status("leaver") == MemberStatus::none);
    CHECK(f.status("here") == MemberStatus::alive);
}

TEST_CASE("members that are gone are contacted for a while, and then forgotten") {
    Fixture f;
    f.join_and_answer("a");
    f.join_and_answer("b");
    f.leave_intent(5, "b");
    f.lose("a");
    f.lose("b");
    f.core->take_outputs();
    f.pass(1h);
    CHECK_FALSE(f.core->has_given_up("a"));
    CHECK(f.core->has_given_up("b"));
    f.pass(23h + 1min);
    CHECK(f.told() == Names{"member-reap a", "member-reap b"});
    CHECK(f.core->has_given_up("a"));
}

TEST_CASE("members that are gone take bounded memory") {
    Fixture f;
    constexpr std::size_t limit = CoreLimits::gone_members;
    for (std::size_t i = 0; i < limit + 10; ++i) {
        f.now += 1ms;
        f.join("m" + std::to_string(i));
        f.lose("m" + std::to_string(i));
    }
    CHECK(f.core->context().members.size() == limit + 1);
    CHECK(f.status("m9") == MemberStatus::none);
    CHECK(f.status("m10") == MemberStatus::failed);
}

TEST_CASE("times near the end of a clock are refused") {
    Fixture f;
    f.join("a");
    f.leave_intent(last_time, "a");
    f.receive(MessageType::user_event, UserEventMessage{.time = last_time, .name = "x", .payload = {}});
    f.receive(
        MessageType::query,
        QueryMessage{
            .time = last_time - 5, .address = {}, .source = {}, .filters = {}, .name = "x", .payload = {}});
    CHECK(f.status("a") == MemberStatus::alive);
    CHECK(f.core->context().counters.implausible_messages == 3);
    CHECK(f.core->context().clock.now() < 10);
    CHECK(f.core->context().event_clock.now() < 10);
}

TEST_CASE("forged times bring no clock near its end, and the others and newcomers can follow it") {
    struct WallClock final : memberlist::Clock {
        memberlist::TimePoint now() override { return {}; }
        std::chrono::system_clock::time_point time_of_day() override { return time; }
        std::chrono::system_clock::time_point time{std::chrono::hours(24 * 365 * 50)};
    } wall;
    LamportClock victim(&wall);
    CHECK_FALSE(victim.witness(last_time));
    CHECK(victim.now() == 1);
    constexpr LamportTime middle = last_time / 2;
    for (int bits = 0; bits < 63; ++bits) victim.witness(middle + (LamportTime{1} << bits));
    for (LamportTime i = 0; i < 100'000; ++i) victim.witness(victim.now() + 1'024 * i);
    CHECK(victim.now() > middle);
    CHECK(victim.now() < middle + (LamportTime{1} << 41));  // 70 years in milliseconds

    wall.time += 1s;
    LamportClock newcomer(&wall);
    CHECK(newcomer.witness(victim.tick()));
    CHECK(newcomer.now() == victim.now());
}

TEST_CASE("nobody makes us forget ourselves while we leave") {
    Fixture f;
    f.join_and_answer("a");
    f.lose("a");
    f.core->leave(f.now);
    f.lose("us");
    f.leave_intent(1'000, "us", true);
    f.core->take_outputs();
    f.pass(48h);
    CHECK(f.status("us") == MemberStatus::left);
}

TEST_CASE("a node whose name belongs to another one says neither in gossip nor in its state that it leaves") {
    for (const bool is_silent : {false, true}) {
        INFO(is_silent);
        Fixture f;
        f.join("a");
        f.core->leave(f.now, is_silent);
        CHECK(f.gossip() == (is_silent ? 0 : 1));
        const Bytes state = f.core->state();
        FieldScan scan = scan_state(BytesView(state).subspan(1));
        std::size_t values = state.size();
        REQUIRE(scan.advance(values));
        const auto told = read_state(scan);
        REQUIRE(told);
        CHECK(memberlist::test::to_hex(told->left_members) == (is_silent ? "90" : "91a27573"));
        CHECK(f.status("us") == MemberStatus::leaving);
    }
}

TEST_CASE("a flood of events or queries leaves room for new ones") {
    Fixture f;
    const std::string large(9'000, 'x');
    for (int i = 0; i < 2'000; ++i) {
        const std::string payload = large + std::to_string(i);
        f.receive(MessageType::user_event, UserEventMessage{.time = static_cast<LamportTime>(1 + i / 100),
                                                            .name = "e",
                                                            .payload = as_bytes(payload)});
    }
    f.told();
    f.receive(MessageType::user_event, UserEventMessage{.time = 30, .name = "new", .payload = {}});
    CHECK(f.told() == Names{"user new "});
    f.receive(MessageType::user_event,
              UserEventMessage{.time = 1, .name = "e", .payload = as_bytes(large + "0")});
    CHECK(f.told().empty());  // forgotten, so it counts as old
    const Bytes address{10, 0, 0, 1};
    for (std::uint32_t i = 0; i < 2'000; ++i)
        f.receive(MessageType::query, QueryMessage{.time = 1 + i,
                                                   .id = i,
                                                   .address = BytesView(address),
                                                   .source = "a",
                                                   .filters = {},
                                                   .timeout = Duration(24h).count(),
                                                   .name = "q",
                                                   .payload = {}});
    CHECK(f.told().size() == 2'000);
    f.receive(MessageType::query, QueryMessage{.time = 2'001,
                                               .id = 1,
                                               .address = BytesView(address),
                                               .source = "a",
                                               .filters = {},
                                               .timeout = Duration(1s).count(),
                                               .name = "q",
                                               .payload = {}});
    CHECK(f.core->respond(f.now, {.name = {}, .payload = {}, .source = {}, .time = 2'001, .id = 1},
                          as_bytes("x")));
}

TEST_CASE("intents about nobody take bounded memory") {
    Fixture f;
    for (LamportTime i = 1; i <= 10'000; ++i) f.leave_intent(i, "nobody-" + std::to_string(i));
    CHECK(f.gossip() > 0);
    CHECK(f.core->context().broadcasts.intents() <= CoreLimits::recent_intents);
    f.join("nobody-1");
    f.join("nobody-10000");
    CHECK(f.status("nobody-1") == MemberStatus::leaving);
    CHECK(f.status("nobody-10000") == MemberStatus::alive);
}

// --- user events and queries ---------------------------------------------------------------------

TEST_CASE("an event is reported once, however often it arrives, and not if it is old") {
    Fixture f;
    const auto event = [&](LamportTime time, std::string_view payload) {
        f.receive(MessageType::user_event,
                  UserEventMessage{.time = time, .name = "e", .payload = as_bytes(payload)});
    };
    event(1'000, "a");
    event(1'000, "a");
    event(1'000, "b");
    CHECK(f.told() == Names{"user e a", "user e b"});
    event(500, "late");
    event(400, "too late");
    CHECK(f.told() == Names{"user e late"});
}

TEST_CASE("coalesced, only the last event about a member or a name is reported") {
    CoreConfig config;
    config.coalesce_period = 3s;
    config.quiescent_period = 1s;
    Fixture f(config);
    f.pass(5s);
    f.told();
    f.join("a");
    f.lose("a");
    f.join("b");
    for (LamportTime time = 1; time <= 5; ++time)
        f.receive(
            MessageType::user_event,
            UserEventMessage{
                .time = time, .name = "e", .payload = as_bytes(std::to_string(time)), .coalesce = true});
    f.receive(MessageType::user_event, UserEventMessage{.time = 1, .name = "single", .payload = {}});
    CHECK(f.told() == Names{"user single "});
    f.pass(900ms);
    CHECK(f.told().empty());
    f.pass(200ms);
    CHECK(f.told() == Names{"member-join b", "member-failed a", "user e 5"});
    f.join("b");
    f.pass(5s);
    CHECK(f.told().empty());  // it was reported last time
}

TEST_CASE("an answer is relayed to members only") {
    Fixture f;
    f.join("a");
    const Node a = Fixture::node("a");
    const Bytes answer = encode_message(MessageType::query_response,
                                        QueryResponse{.time = 1, .id = 1, .from = "b", .payload = {}});
    const auto relay = [&](std::string_view name, const memberlist::SocketAddress& to) {
        f.core->take_outputs();
        f.core->on_message(
            f.now, encode_relay({.to = {.ip = to.ip.wire_bytes(), .port = to.port, .zone = {}}, .node = name},
                                answer));
        return f.core->take_outputs();
    };
    const Outputs relayed = relay("a", a.address);
    REQUIRE(relayed.size() == 1);
    CHECK(std::get<SendMessage>(relayed.front()).message == answer);
    CHECK(relay("a", memberlist::SocketAddress::parse("192.0.2.1:53").value()).empty());
    CHECK(relay("nobody", a.address).empty());
}

// --- states --------------------------------------------------------------------------------------

TEST_CASE("a member that is said to be leaving, but stays, is alive again after a minute") {
    Fixture f;
    f.join("a");
    f.leave_intent(5, "a");
    f.pass(40s);
    CHECK(f.status("a") == MemberStatus::leaving);
    f.pass(20s);
    CHECK(f.status("a") == MemberStatus::alive);
}

TEST_CASE("a member that is suspected while it leaves has left, however long memberlist takes to be sure") {
    Fixture f;
    for (const char* const name : {"gone", "here"}) {
        f.join(name);
        f.leave_intent(5, name);
        f.core->on_suspected(Fixture::node(name), true);
    }
    f.pass(10min);
    CHECK(f.status("gone") == MemberStatus::leaving);
    f.lose("gone");
    CHECK(f.status("gone") == MemberStatus::left);
    f.core->on_suspected(Fixture::node("here"), false);
    f.pass(15s);
    CHECK(f.status("here") == MemberStatus::alive);
}

TEST_CASE("an idle node's state is as in Serf") {
    Fixture f;
    const Bytes state = f.core->state();
    CHECK(state.size() == 584 + std::string("us").size());
    CHECK(memberlist::test::to_hex(BytesView(state).first(20)) == "0286aa4576656e744c54696d6501a64576656e74");
}

TEST_CASE("a state tells who left, and which events we missed") {
    Fixture theirs;
    theirs.join("left");
    theirs.join("back");
    theirs.leave_intent(8, "left");
    theirs.lose("left");
    theirs.join_intent(9, "back");
    CHECK(theirs.core->send_event(theirs.now, "deploy", as_bytes("v1"), true));
    Fixture f;
    for (const char* const name : {"left", "back"}) f.join(name);
    f.lose("left");
    f.leave_intent(5, "back");
    f.told();
    f.core->merge_state(f.now, theirs.core->state(), OldEvents::report);
    f.pass(0s);
    CHECK(f.status("left") == MemberStatus::left);
    CHECK(f.status("back") == MemberStatus::alive);
    CHECK(f.told() == Names{"member-leave left", "user deploy v1"});
    CHECK(f.core->context().clock.now() == 10);
    CHECK(f.gossip() == 1);  // the leave of "back" that arrived; what a state says is not passed on
}

TEST_CASE("an event that exceeds the limit only when encoded is refused") {
    Fixture f;
    const memberlist::Bytes payload(CoreConfig{}.user_event_bytes_max - 1);
    CHECK_FALSE(f.core->send_event(f.now, "e", payload, false));
    CHECK(f.gossip() == 0);
}

TEST_CASE("no query starts while too many are open") {
    Fixture f;
    for (std::size_t i = 0; i < CoreLimits::open_queries; ++i) REQUIRE(f.core->ask(f.now, "q", {}, {}));
    CHECK_FALSE(f.core->ask(f.now, "q", {}, {}));
    f.pass(1min);
    CHECK(f.core->ask(f.now, "q", {}, {}));
}

TEST_CASE("a join that ends during the leave does not take the leave back") {
    Fixture f;
    f.join("a");
    f.core->leave(f.now);
    f.core->announce_ourselves(f.now);
    CHECK(f.status("us") == MemberStatus::leaving);
}

TEST_CASE("coalescing drops an event that arrives behind a later one of its name") {
    CoreConfig config;
    config.coalesce_period = 3s;
    config.quiescent_period = 1s;
    Fixture f(config);
    const auto deploy = [&](LamportTime time, std::string_view version) {
        f.receive(
            MessageType::user_event,
            UserEventMessage{
                .time = time, .name = "deploy", .payload = memberlist::as_bytes(version), .coalesce = true});
    };
    f.pass(10s);
    f.told();
    deploy(6, "new");
    deploy(5, "old");
    f.pass(10s);
    CHECK(f.told() == Names{"user deploy new"});
}
