// Turns the timeout of an operation into its deadline, so that all operations treat extreme
// timeouts alike.
#pragma once

#include <optional>

#include "memberlist/time.hpp"

namespace memberlist {

// Returns `now` + `timeout`. Returns nullopt, which means no limit, if the timeout is zero or
// negative, or if the sum is beyond the clock's range.
inline std::optional<TimePoint> deadline_after(TimePoint now, Duration timeout) {
    if (timeout <= Duration::zero() || timeout > TimePoint::max() - now) return std::nullopt;
    return now + timeout;
}

}  // namespace memberlist
