// StopRequest records that the agent is to stop. A thread waits for SIGINT and SIGTERM; there is no
// signal handler.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>

#include "memberlist/time.hpp"

namespace memberlist::agent {

enum class StopCause : std::uint8_t {
    command,    ///< The command `leave`, or the agent's own decision to stop.
    terminate,  ///< SIGTERM.
    interrupt,  ///< SIGINT.
};

// Thread-safe.
class StopRequest {
public:
    // Blocks until the agent is to stop, and returns the first cause. Meanwhile, returns unused
    // memory to the system.
    StopCause wait();

    void on_signal(StopCause cause = StopCause::command);

private:
    std::mutex mutex_;  // guards the members below
    std::condition_variable changed_;
    std::optional<StopCause> cause_;
};

// Blocks SIGINT and SIGTERM for all threads; call it before the first thread starts. Also ignores
// SIGPIPE, so that writing to a closed pipe fails with an error.
void block_stop_signals();

// Starts the thread that turns the first SIGINT or SIGTERM into a stop request. A second signal
// ends the process at once with exit code 1, unless the process sent it to itself. If the agent
// still runs after `limit`, the process ends the same way, so that one signal is enough even if
// something has stalled.
void watch_stop_signals(std::shared_ptr<StopRequest> stop, Duration limit);

}  // namespace memberlist::agent
