// The clock of the threads that talk to Consul.
#pragma once

#include <algorithm>

#include "memberlist/time.hpp"

namespace memberlist::consul {

inline TimePoint now() { return TimePoint(std::chrono::steady_clock::now().time_since_epoch()); }

// Clamps a timeout for a condition variable, which would overflow on Duration::max().
inline Duration waitable(Duration time) {
    return std::clamp<Duration>(time, Duration::zero(), std::chrono::years(10));
}

}  // namespace memberlist::consul
