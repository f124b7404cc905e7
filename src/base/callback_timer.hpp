// CallbackTimer: measures how long the application's callbacks hold up a node, which answers no
// pings meanwhile. Go needs none, because it calls the application on other goroutines.
//
// A stretch is one step or one posted command, such as a turn, with all that it calls. Each node
// with a real engine has one timer. The virtual network has none, and so stays deterministic. Not
// thread-safe.
#pragma once

#include <array>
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

    // Runs `work` as a stretch, and times the callbacks that this thread calls meanwhile. Returns
    // whether a stretch has ended, which is not so if `work` was part of an outer one.
    bool measure(FunctionRef<void()> work);
    // The time in the callbacks of the current or the last stretch.
    Duration spent() const { return spent_; }
    // Warns if that time is long enough to get the node suspected, at most once a minute.
    void warn_if_slow(const Logger& log);

    // A step at `now` handles a deadline of the node that was `due`. A MetricsSink gets several
    // calls for each packet, which mostly cost less than reading the clock. So these are timed only
    // while the node is late for its deadlines.
    void on_deadline(TimePoint now, TimePoint due) { times_metrics_ = due < now - spent_max_ / 20; }

    // While it exists, this thread's time counts for a callback of `kind`. If that callback causes
    // another, such as a log sink, each gets its own part. No effect outside a stretch.
    class Call {
    public:
        explicit Call(CallbackKind kind);
        ~Call();
        Call(const Call&) = delete;
        Call& operator=(const Call&) = delete;

    private:
        CallbackTimer* timer_;  // null if the call is not timed
        std::optional<CallbackKind> outer_;
    };

private:
    static constexpr std::size_t kinds = static_cast<std::size_t>(CallbackKind::metrics_sink) + 1;

    // Returns the kind that was running.
    std::optional<CallbackKind> switch_to(std::optional<CallbackKind> kind);

    const Duration spent_max_;
    const std::function<TimePoint()> now_;
    std::optional<CallbackKind> running_;  // the innermost callback
    TimePoint last_switch_{};
    std::array<Duration, kinds> spent_by_kind_{};
    Duration spent_{};  // their sum
    bool times_metrics_ = false;
    RateLimit warnings_{1, std::chrono::minutes(1)};
};

}  // namespace memberlist
