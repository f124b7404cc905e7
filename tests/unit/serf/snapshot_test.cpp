#include "serf/core/snapshot.hpp"

#include <sys/resource.h>

#include <csignal>
#include <filesystem>

#include "serf/core/codec.hpp"
#include "serf/core/core.hpp"
#include "serf/snapshot_file.hpp"
#include "support/catch.hpp"

using namespace memberlist;
using namespace memberlist::serf;

namespace {

struct NoMatcher final : Matcher {
    bool matches(std::string_view, std::string_view) override { return false; }
};

// The snapshot lines that a core has added since the last call.
std::string appended(Core& core) {
    std::string text;
    for (const Output& output : core.take_outputs()) {
        if (const auto* lines = std::get_if<AppendSnapshot>(&output)) text += lines->lines;
    }
    return text;
}

void finish_leave(Core& core, TimePoint now, LamportTime intent) {
    core.on_intent_sent(now, intent);
    const TimePoint settled = now + std::chrono::seconds(1);
    core.on_deadline(settled);
    core.on_node_left(settled);
    core.on_deadline(settled + core.context().config.leave_propagate_delay);
    REQUIRE(std::holds_alternative<LeaveOver>(core.take_outputs().back()));
}

}  // namespace

TEST_CASE("a snapshot names the members that were there, and the clocks") {
    const Snapshot snapshot = parse_snapshot(
        "alive: a 10.0.0.1:7946\nalive: my node [fd00::1]:7946\nclock: 7\nnot-alive: a\nevent-clock: 3\n"
        "# a comment\ncoordinate: {}\nclock: 9\nodd line\nquery-clock: x\nalive: cut-off 1.2",
        false);
    CHECK(snapshot.nodes == std::map<std::string, std::string>{{"my node", "[fd00::1]:7946"}});
    CHECK(snapshot.clocks == SnapshotClocks{.clock = 9, .event_clock = 3});
    CHECK(snapshot.unknown_lines == 2);
}

TEST_CASE("a restarted node tries those members first that had answered it") {
    std::string text;
    for (int i = 0; i < 50; ++i) text += "alive: ghost-" + std::to_string(i) + " 192.0.2.1:1\n";
    KnownMember real;
    real.name = "real";
    real.has_answered = true;
    text += snapshot_line(real) + '\n';
    const Snapshot snapshot = parse_snapshot(text, false);
    CHECK(snapshot.nodes.size() == 51);
    CHECK(snapshot.unknown_lines == 0);
    Rng rng(1);
    CHECK(PreviousMembers(snapshot, "us").in_dialing_order(rng).front().name == "real");
}

TEST_CASE("after a leave, a snapshot is empty unless the node returns after leaving") {
    const std::string text = "alive: a 10.0.0.1:7946\nclock: 7\nleave\nclock: 8\n";
    CHECK(parse_snapshot(text, false).nodes.empty());
    CHECK(parse_snapshot(text, false).clocks.clock == 8);
    CHECK(parse_snapshot(text, true).nodes.size() == 1);
}

TEST_CASE("events are in the snapshot before they are reported, and a return from a leave fills it") {
    CoreConfig config;
    config.name = "us";
    config.keeps_snapshot = true;
    NoMatcher matcher;
    Core core(config, Rng(1), matcher);
    const TimePoint now{std::chrono::hours(1)};
    core.start(now);
    Node us;
    us.name = "us";
    us.address = SocketAddress::parse("10.0.0.1:7946").value();
    core.on_joined(now, us);
    CHECK(appended(core) == "alive: us 10.0.0.1:7946\n");
    core.on_message(now, encode_message(MessageType::user_event,
                                        UserEventMessage{.time = 5, .name = "deploy", .payload = {}}));
    const auto is_noted_first = [&](const std::string& line) {
        const Outputs outputs = core.take_outputs();
        REQUIRE(outputs.size() == 2);
        CHECK(std::get<AppendSnapshot>(outputs.front()).lines == line);
        CHECK(std::holds_alternative<Deliver>(outputs.back()));
    };
    is_noted_first("event-clock: 5\n");
    REQUIRE(core.send_event(now, "ours", {}, false));
    is_noted_first("event-clock: 6\n");
    const LamportTime intent = core.stats().member_time;
    core.leave(now);
    CHECK(appended(core) == "leave\n");
    finish_leave(core, now, intent);
}

TEST_CASE("the snapshot of a leaving node ends before the first event that it has missed") {
    CoreConfig config;
    config.name = "us";
    config.keeps_snapshot = true;
    NoMatcher matcher;
    Core core(config, Rng(1), matcher);
    const TimePoint now{std::chrono::hours(1)};
    core.start(now);
    Node us;
    us.name = "us";
    core.on_joined(now, us);
    core.take_outputs();
    const auto lines_for_event = [&](LamportTime time) {
        core.on_message(now, encode_message(MessageType::user_event,
                                            UserEventMessage{.time = time, .name = "deploy", .payload = {}}));
        return appended(core);
    };
    // 514 shares its slot of the history with 2.
    CHECK(lines_for_event(2) == "event-clock: 2\n");
    CHECK(lines_for_event(512) == "event-clock: 512\n");
    const LamportTime intent = core.stats().member_time;
    core.leave(now);
    CHECK(appended(core) == "leave\n");
    CHECK(lines_for_event(513) == "event-clock: 513\n");
    CHECK(lines_for_event(515).empty());
    CHECK(parse_snapshot(core.snapshot(), true).clocks.event_clock == 513);
    SECTION("until that event arrives") { CHECK(lines_for_event(514) == "event-clock: 515\n"); }
    SECTION("also after the leave is over") {
        finish_leave(core, now, intent);
        CHECK(parse_snapshot(core.snapshot(), true).clocks.event_clock == 513);
    }
}

TEST_CASE("a restarted node hears events, however high the clocks in its snapshot are") {
    for (const LamportTime last : {LamportTime{100}, LamportTime{1} << 63, ~LamportTime{0} - 1}) {
        INFO(last);
        NoMatcher matcher;
        CoreConfig config;
        config.name = "us";
        Core core(std::move(config), Rng(1), matcher,
                  {.clock = last, .event_clock = last, .query_clock = last});
        const TimePoint now{std::chrono::hours(1)};
        core.start(now);
        Node us;
        us.name = "us";
        core.on_joined(now, us);
        core.take_outputs();
        REQUIRE(core.send_event(now, "deploy", {}, false));
        CHECK(core.take_outputs().size() == 1);
    }
}

TEST_CASE("half a line that did not fit onto the disk does not swallow the next one") {
    const auto path =
        std::filesystem::temp_directory_path() / ("serf-snapshot-full-" + std::to_string(::getpid()));
    auto file = SnapshotFile::open(path.string());
    REQUIRE(file);
    REQUIRE(file->append("first\n"));

    rlimit limit{};
    REQUIRE(::getrlimit(RLIMIT_FSIZE, &limit) == 0);
    const rlimit small{.rlim_cur = 10, .rlim_max = limit.rlim_max};
    const auto handler = std::signal(SIGXFSZ, SIG_IGN);
    REQUIRE(::setrlimit(RLIMIT_FSIZE, &small) == 0);
    const auto appended = file->append("second\n");
    REQUIRE(::setrlimit(RLIMIT_FSIZE, &limit) == 0);
    std::signal(SIGXFSZ, handler);

    CHECK_FALSE(appended);
    CHECK(file->append("third\n"));
    CHECK(SnapshotFile::open(path.string())->read().value() == "first\nthird\n");
    std::filesystem::remove(path);
}

TEST_CASE("a member without an address and a clock without a number are unknown lines") {
    const Snapshot snapshot = parse_snapshot("alive: a\nevent-clock: x\n", false);
    CHECK(snapshot.unknown_lines == 2);
    CHECK(snapshot.nodes.empty());
    CHECK_FALSE(snapshot.has_event_clock);
}

TEST_CASE("a last line that has lost digits turns no clock back") {
    CHECK(parse_snapshot("clock: 120\nclock: 12", false).clocks.clock == 120);
    CHECK(parse_snapshot("query-clock: 120\nquery-clock: 12", false).clocks.query_clock == 120);
}
