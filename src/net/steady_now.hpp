// steady_now(): the time on the system's steady clock, whichever Clock the application has given.
#pragma once

#include <chrono>

#include "memberlist/time.hpp"

namespace memberlist::net {

inline TimePoint steady_now() { return TimePoint(std::chrono::steady_clock::now().time_since_epoch()); }

}  // namespace memberlist::net
