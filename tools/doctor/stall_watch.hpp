// Measures for how long the doctor's own process does not run, as on an overloaded host or after
// SIGSTOP. Answers that arrive meanwhile seem late, and connections time out.
#pragma once

#include <chrono>
#include <deque>
#include <future>

#include "memberlist/time.hpp"

namespace memberlist::tools {

// StallLog adds up the delays with which a sleeping thread is woken. Holds only the stalls of one
// window. No I/O, no clock.
class StallLog {
public:
    using Time = std::chrono::steady_clock::time_point;

    // A shorter delay is usual on a host that is busy, but keeps up.
    static constexpr std::chrono::milliseconds stall_min{50};

    // `window` is the time for which the doctor waits for an answer.
    explicit StallLog(Duration window) : window_(window) {}

    // Notes that the thread should have run at `due`, and runs `now`.
    void on_woken(Time due, Time now);
    // The most time that stalls can have taken from one question: the largest sum of the stalls
    // that touch one window.
    Duration worst() const { return worst_; }

private:
    struct Stall {
        Time end;
        Duration length;
    };

    const Duration window_;
    std::deque<Stall> recent_;
    Duration recent_sum_{};  // of the lengths in `recent_`
    Duration worst_{};
};

// StallWatch fills a StallLog from a thread of its own, until finish() or its destruction. A timer
// on the doctor's thread would also count the doctor's own work, such as reading a large state.
class StallWatch {
public:
    explicit StallWatch(Duration window);

    // Ends the watch, and returns StallLog::worst(). Call it at most once.
    Duration finish();

private:
    std::future<Duration> worst_;
    // Declared last, so that its destruction ends the thread before `worst_` waits for it.
    std::promise<void> end_;
};

}  // namespace memberlist::tools
