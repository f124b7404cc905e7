// Ways to make calls and to note their outcomes, which several rows share.
#pragma once

#include "trial.hpp"

namespace memberlist::costs {

using namespace std::chrono_literals;

// The member that leaves or crashes.
inline constexpr std::size_t leaver = 1;

// A completion that counts a success as an outcome of a call that is made now.
inline auto on_success(Trial& trial) {
    return [&trial, called = trial.network.now()](std::error_code error, const auto&... /*value*/) {
        if (!error) trial.note_outcome(called);
    };
}

// The payload of a message is the time of its call.
inline std::string stamp(const Trial& trial) {
    return std::to_string(trial.network.now().time_since_epoch().count());
}
inline TimePoint time_in(BytesView payload) {
    return TimePoint(Duration(std::stoll(std::string(as_text(payload)))));
}

// Gossip takes a random time, so one trial makes twenty calls, from two members in turn.
inline void repeat_gossip(Trial& trial, const std::function<void(std::size_t member)>& call) {
    for (std::size_t i = 0; i < 20; ++i) {
        trial.expect(trial.others());
        call(i % 2);
        trial.network.run_for(1s + 1ms * (trial.network.next_seed() % 200));
    }
}

// Makes a blocking call `count` times, with pauses of up to `pause`. An outcome is a call that
// returns true.
inline Figures time_calls(Trial& trial, std::size_t count, Duration pause,
                          const std::function<bool(std::size_t)>& call) {
    trial.expect(count);
    for (std::size_t i = 0; i < count; ++i) {
        const TimePoint called = trial.network.now();
        if (call(i)) trial.note_outcome(called);
        if (pause > Duration::zero()) trial.network.run_for(pause * (trial.network.next_seed() % 100) / 100);
    }
    return trial.finish();
}

}  // namespace memberlist::costs
