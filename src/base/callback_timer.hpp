// CallbackTimer: measures how long the application's callbacks hold up a node, which answers no
// pings meanwhile. Go needs none, because it calls the application on other goroutines.
//
// A stretch is one step or one posted command, such as a turn, with all that it calls. Each node
// with a real engine has one timer. The virtual network has none, and so stays deterministic. Not
// thread-safe, except for running_callback().
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <functional>
#include <optional>

#include "base/call_back.hpp"
#include "base/logger.hpp"
#include "base/rate_limit.hpp"

namespace memberlist {

class CallbackTimer {
public:
    CallbackTimer(Duration probe_timeout, std::function<TimePoint()> now);

    // Runs `work`, and adds up the time of the callbacks that this thread calls meanwhile. Such a
    // measured period is a "stretch". Returns true if a stretch has ended, and false if `work` was
    // nested in an outer stretch.
    bool measure(FunctionRef<void()> work);
    // The time spent in callbacks during the current or the last outermost call of measure().
    Duration spent() const { return in_stretch_.total; }
    // Call this after each outermost measure(). Warns, at most once a minute, if the callbacks in
    // that call took long enough to get the node suspected, or if earlier callbacks have delayed
    // the node for as long.
    void warn_if_slow(const Logger& log);
    // Tells the timer that the work being measured begins at `now`, and handles a deadline of the
    // node that expired at `due`.
    void on_deadline(TimePoint now, TimePoint due);

    // Numbers the outermost callbacks from 1, and returns the number of the one that runs, or 0.
    std::uint64_t running_callback() const { return running_callback_.load(std::memory_order_relaxed); }

    // While this object exists, this thread's time counts for a callback of `kind`. If that
    // callback causes another, such as a log sink, each is charged only its own time. Has no effect
    // outside measure().
    class Call {
    public:
        explicit Call(CallbackKind kind);
        ~Call();
        Call(const Call&) = delete;
        Call& operator=(const Call&) = delete;

    private:
        CallbackTimer* timer_;                // null if the call is not timed
        CallbackTimer* outermost_ = nullptr;  // set if no other call encloses this one
        std::optional<CallbackKind> outer_;
    };

private:
    static constexpr std::size_t kinds = static_cast<std::size_t>(CallbackKind::metrics_sink) + 1;

    struct Times {
        std::array<Duration, kinds> by_kind{};
        Duration total{};
    };

    // Charges the elapsed time to the running callback, and starts timing `kind`. Returns the kind
    // that was running before.
    std::optional<CallbackKind> switch_to(std::optional<CallbackKind> kind);

    const Duration spent_max_;
    const std::function<TimePoint()> now_;
    std::optional<CallbackKind> running_;  // the innermost callback
    std::uint64_t callbacks_ = 0;
    std::atomic<std::uint64_t> running_callback_ = 0;
    TimePoint last_switch_{};
    Times in_stretch_;
    Times since_deadline_;
    // The times of the earlier callbacks that made the node late for its current deadline, if any
    // did.
    std::optional<Times> cause_of_delay_;
    bool times_metrics_ = false;
    RateLimit warnings_{1, std::chrono::minutes(1)};
};

}  // namespace memberlist
