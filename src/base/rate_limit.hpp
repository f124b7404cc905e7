// RateLimit: lets something happen a limited number of times per interval. Each mechanism has its
// own, so that a flood of one kind does not starve the others. Not thread-safe.
#pragma once

#include <cstddef>

#include "memberlist/time.hpp"

namespace memberlist {

class RateLimit {
public:
    explicit RateLimit(std::size_t per_interval, Duration interval = std::chrono::seconds(1))
        : per_interval_(per_interval), interval_(interval) {}

    // Returns whether the limited action may happen `times` more times in this interval. If so,
    // counts them. An interval begins with its first call.
    bool take(TimePoint now, std::size_t times = 1) {
        if (now >= renewed_) {
            left_ = per_interval_;
            renewed_ = now + interval_;
        }
        if (times > left_) return false;
        left_ -= times;
        return true;
    }

private:
    std::size_t per_interval_;
    Duration interval_;
    TimePoint renewed_ = TimePoint::min();
    std::size_t left_ = 0;  // how many more times are allowed until `renewed_`
};

}  // namespace memberlist
