// The time in callbacks, on a clock that the callbacks advance.
#include "base/callback_timer.hpp"

#include "support/catch.hpp"
#include "support/log_recorder.hpp"

namespace memberlist::callback_timer_test {

using namespace std::chrono_literals;

struct Timed {
    explicit Timed(Duration probe_timeout = 500ms) : timer(probe_timeout, [this] { return time; }) {}

    void call(CallbackKind kind, Duration work) {
        call_back(kind, [&] { time += work; });
    }
    void stretch(FunctionRef<void()> work) {
        REQUIRE(timer.measure(work));
        timer.warn_if_slow(log.logger());
    }
    bool warns_after(Duration work) {
        const std::size_t before = log.lines.size();
        stretch([&] { call(CallbackKind::on_event, work); });
        return log.lines.size() > before;
    }
    bool has_named(const std::string& text) const {
        return !log.lines.empty() && log.lines.back().find(text) != std::string::npos;
    }

    TimePoint time{1h};
    test::LogRecorder log;
    CallbackTimer timer;
};

TEST_CASE("callbacks are slow beyond probe_timeout, but never below half a second") {
    CHECK_FALSE(Timed(3s).warns_after(3s));
    CHECK(Timed(3s).warns_after(3'001ms));
    CHECK_FALSE(Timed(50ms).warns_after(500ms));
    CHECK(Timed(50ms).warns_after(501ms));
}

TEST_CASE("slow callbacks get one warning a minute") {
    Timed timed;
    CHECK(timed.warns_after(1s));
    CHECK_FALSE(timed.warns_after(59s));
    CHECK(timed.warns_after(1s));
}

TEST_CASE("the callbacks of a stretch add up, and the warning names the kind that took longest") {
    Timed timed;
    timed.stretch([&] { timed.call(CallbackKind::delegate, 400ms); });
    timed.stretch([&] {
        timed.call(CallbackKind::delegate, 200ms);
        for (int i = 0; i < 40; ++i) timed.call(CallbackKind::on_event, 10ms);
    });
    CHECK(
        timed.log.lines ==
        std::vector<std::string>{
            "[WARN] memberlist: callbacks have held up this node for 600 ms, mostly on_event; it answers no "
            "pings meanwhile and may be declared dead, so do slow work on a thread of your own"});
}

TEST_CASE("a callback that causes a slow one is not blamed for it") {
    Timed timed;
    timed.stretch([&] {
        call_back(CallbackKind::on_event, [&] {
            timed.time += 100ms;
            timed.call(CallbackKind::log_sink, 400ms);
            timed.time += 100ms;
        });
    });
    CHECK(timed.has_named("for 600 ms, mostly LogSink;"));
}

TEST_CASE("the node's own work, and callbacks outside a stretch, do not count") {
    Timed timed;
    timed.stretch([&] {
        timed.time += 1s;
        timed.call(CallbackKind::on_event, 1ms);
        timed.time += 1s;
        call_back([&] { timed.time += 1ms; });
    });
    timed.call(CallbackKind::on_event, 1s);
    CHECK(timed.timer.spent() == 2ms);
}

TEST_CASE("short stretches get a warning if together they have made the node miss a deadline by as much") {
    Timed timed;
    const auto warns = [&](int calls, Duration lateness) {
        for (int i = 0; i < calls; ++i) REQUIRE_FALSE(timed.warns_after(100ms));
        timed.stretch([&] { timed.timer.on_deadline(timed.time, timed.time - lateness); });
        return !timed.log.lines.empty();
    };
    CHECK_FALSE(warns(10, 500ms));
    CHECK_FALSE(warns(5, 10s));  // the whole process has stalled
    CHECK(warns(6, 501ms));
    CHECK(timed.has_named("for 600 ms, mostly on_event;"));
    timed.time += 1min;
    CHECK_FALSE(timed.warns_after(1ms));
}

TEST_CASE("a sink of metrics is timed only while the node is late for its deadlines") {
    Timed timed;
    const auto spent_if_late_by = [&](Duration lateness) {
        timed.timer.on_deadline(timed.time, timed.time - lateness);
        timed.stretch([&] { timed.call(CallbackKind::metrics_sink, 1s); });
        return timed.timer.spent();
    };
    CHECK(spent_if_late_by(25ms) == 0s);
    CHECK(spent_if_late_by(26ms) == 1s);
    CHECK(timed.has_named("mostly MetricsSink;"));
    CHECK(spent_if_late_by(0ms) == 0s);
}

TEST_CASE("a step within a command continues its stretch, and another node has its own") {
    Timed timed;
    Timed other;
    timed.stretch([&] {
        timed.call(CallbackKind::on_event, 1ms);
        CHECK_FALSE(timed.timer.measure([&] { timed.call(CallbackKind::on_event, 2ms); }));
        other.stretch([&] { other.call(CallbackKind::on_event, 4ms); });
        timed.call(CallbackKind::on_event, 8ms);
    });
    CHECK(timed.timer.spent() == 11ms);
    CHECK(other.timer.spent() == 4ms);
}

}  // namespace memberlist::callback_timer_test
