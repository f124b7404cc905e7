// await_engine(): decides how long a thread waits for an engine that may stand still.
//
// The engine ends an operation at its timeout. But it stands still while a callback waits for a
// lock that the caller holds, or while no thread runs its executor. So the caller watches, too.
#pragma once

#include "net/engine.hpp"

namespace memberlist::net {

// When a caller gives up, besides a little after its timeout.
enum class GiveUp : std::uint8_t {
    never,
    /// It has no timeout, and one callback has run for `stuck_callback_time`, or for the timeout of
    /// streams if that is longer.
    if_stuck,
    /// Also if the engine is on an executor that runs nothing for the timeout of streams.
    if_stuck_or_not_run,
};

inline constexpr Duration stuck_callback_time = std::chrono::seconds(10);

// Calls `ends_within`, which waits for up to the given time, until it returns true. Fails with
// `timed_out`, and a text that names the likely cause. Not for the engine's thread.
Result<void> await_engine(Engine& engine, Duration timeout, GiveUp give_up,
                          FunctionRef<bool(Duration)> ends_within);

}  // namespace memberlist::net
