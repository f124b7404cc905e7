#include "doctor/stall_watch.hpp"

#include <algorithm>

namespace memberlist::tools {

void StallLog::on_woken(Time due, Time now) {
    const auto length = std::chrono::duration_cast<Duration>(now - due);
    if (length < stall_min) return;
    while (!recent_.empty() && due - recent_.front().end > window_) {
        recent_sum_ -= recent_.front().length;
        recent_.pop_front();
    }
    recent_.push_back({now, length});
    recent_sum_ += length;
    worst_ = std::max(worst_, recent_sum_);
}

StallWatch::StallWatch(Duration window) {
    // The first time is taken here, because the thread's start may be what stalls.
    const auto watch = [window, last = std::chrono::steady_clock::now()](std::future<void> end) mutable {
        constexpr std::chrono::milliseconds pause{10};
        StallLog log(window);
        for (bool has_ended = false; !has_ended;) {
            const StallLog::Time due = last + pause;
            has_ended = end.wait_until(due) == std::future_status::ready;
            last = std::chrono::steady_clock::now();
            log.on_woken(due, last);
        }
        return log.worst();
    };
    worst_ = std::async(std::launch::async, watch, end_.get_future());
}

Duration StallWatch::finish() {
    end_.set_value();
    return worst_.get();
}

}  // namespace memberlist::tools
