// The types for time: durations, and points in time on a node's clock (Memberlist::now()).
//
// `LogicalClock` has no now(): the protocol's code cannot read the time, but receives it as an
// argument. Tests and simulations can therefore control the time.
#pragma once

#include <chrono>
#include <ratio>

namespace memberlist {

// The clock type of TimePoint. It meets the standard's clock requirements except for now().
struct LogicalClock {
    using rep = std::chrono::nanoseconds::rep;                 ///< A signed 64-bit integer.
    using period = std::chrono::nanoseconds::period;           ///< One nanosecond.
    using duration = std::chrono::nanoseconds;                 ///< The time between two points.
    using time_point = std::chrono::time_point<LogicalClock>;  ///< Its epoch depends on the clock.
    static constexpr bool is_steady = true;                    ///< Never goes back.
};

// A duration in nanoseconds. Integral std::chrono durations such as std::chrono::seconds(5) convert
// to it.
using Duration = LogicalClock::duration;
// A point in time, on the clock of one node (Config::clock). Only times from the same clock are
// comparable.
using TimePoint = LogicalClock::time_point;

// Pass this as a timeout for no limit beyond those that the operation always has. There are two
// exceptions: Memberlist::request() and request_owner() refuse it, and the waiting functions of
// serf/consul_services.hpp and serf/consul_watch.hpp take it for `0s`, and do not wait.
inline constexpr Duration no_timeout{};

}  // namespace memberlist
