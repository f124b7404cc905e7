// OperationDeadlines: when each of a set of operations is due.
//
// Not thread-safe.
#pragma once

#include <optional>
#include <unordered_map>

#include "base/deadline_index.hpp"
#include "memberlist/operation.hpp"

namespace memberlist::endpoint {

class OperationDeadlines {
public:
    // The operation must not have a deadline yet.
    void set(OpId operation, TimePoint due) {
        // Allocate the entry first. If that failed after schedule(), nobody could cancel the timer.
        TimerId& timer = timers_[operation];
        timer = due_.schedule(due, operation);
    }
    // Returns false, and has no effect, for an operation without a deadline.
    bool forget(OpId operation) {
        const auto timer = timers_.find(operation);
        if (timer == timers_.end()) return false;
        due_.cancel(timer->second);
        timers_.erase(timer);
        return true;
    }
    // Calls `end` for each operation that is due at `now`, earliest first, then forgets it. If
    // `end` throws for lack of memory, the operation is due again after `retry_pause`.
    template <class End>
    void end_due(TimePoint now, Duration retry_pause, End end) {
        while (const auto operation = due_.pop_due(now)) {
            timers_.at(*operation) = due_.schedule(now + retry_pause, *operation);
            end(*operation);
            forget(*operation);
        }
    }
    std::optional<TimePoint> next() const { return due_.next(); }
    bool empty() const { return timers_.empty(); }

private:
    DeadlineIndex<OpId> due_;
    std::unordered_map<OpId, TimerId> timers_;
};

}  // namespace memberlist::endpoint
