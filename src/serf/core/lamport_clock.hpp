// LamportClock: orders what happens in the cluster, without synchronized clocks (Go: lamport.go).
//
// Every message has a time; whoever receives it moves its own clock past that. No message can bring
// a clock to its end, where it could not grow any more: in the upper half of all numbers, a clock
// follows others only up to a limit, which rises by one per millisecond of wall-clock time. The
// limit is the same for all nodes. So if a forged time moves the clocks of some nodes, the other
// nodes can follow at once, and so can newcomers. In Go, a message with the highest number makes a
// clock wrap around to zero.
#pragma once

#include <algorithm>
#include <chrono>
#include <limits>

#include "memberlist/capabilities.hpp"
#include "serf/member.hpp"

namespace memberlist::serf {

class LamportClock {
public:
    // The highest usable time. No clock reaches it within a million years.
    static constexpr LamportTime highest = std::numeric_limits<LamportTime>::max() - (LamportTime{1} << 20);

    // `wall_clock` outlives this object; null: the system's.
    explicit LamportClock(Clock* wall_clock = nullptr) : wall_clock_(wall_clock) {}

    LamportTime now() const { return now_; }
    // Advances the clock, and returns its previous time for use in a message of our own.
    LamportTime tick() { return now_++; }
    // Continues after `last`, the time that our previous process saved. `last` must not be above
    // `highest`.
    void restore(LamportTime last) { now_ = last + 1; }
    // Moves past `time`. Returns false if the message is to be dropped, because `time` is above the
    // limit.
    bool witness(LamportTime time) {
        if (time < now_) return true;
        if (time > middle && time > limit()) return false;
        now_ = time + 1;
        return true;
    }

private:
    static constexpr LamportTime middle = std::numeric_limits<LamportTime>::max() / 2;

    LamportTime limit() const {
        using namespace std::chrono;
        const auto time = wall_clock_ != nullptr ? wall_clock_->time_of_day() : system_clock::now();
        const auto since_1970 = duration_cast<milliseconds>(time.time_since_epoch());
        return middle + static_cast<LamportTime>(std::max(since_1970, milliseconds::zero()).count());
    }

    Clock* wall_clock_;
    LamportTime now_ = 1;
};

}  // namespace memberlist::serf
