// LineClock: times for printed lines, in the order of the lines.
//
// Follows the system clock, but hides small steps back, such as corrections by NTP. If the clock is
// set back further, the times follow it: otherwise all lines would have the same, wrong time until
// the clock has caught up. Not thread-safe.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

namespace memberlist::tools {

class LineClock {
public:
    using Time = std::chrono::system_clock::time_point;
    // A step back of up to this size is hidden.
    static constexpr std::chrono::seconds hidden_max{1};

    explicit LineClock(std::function<Time()> clock = std::chrono::system_clock::now)
        : clock_(std::move(clock)) {}

    Time now() {
        const Time shown = clock_();
        last_ = last_ - shown > hidden_max ? shown : std::max(last_, shown);
        return last_;
    }

private:
    std::function<Time()> clock_;
    Time last_{};
};

}  // namespace memberlist::tools
