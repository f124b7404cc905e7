// Refusals: tells commands that their engine has stopped. Thread-safe.
//
// A command is called at once, with `shutting_down`. Its completion may start the next operation,
// which is refused in turn. Beyond `depth_max` nested calls, commands are queued and called in a
// loop, so the stack stays flat. A completion that retries after every error would never let that
// loop end, so after `queued_max` queued commands, further ones are destroyed without a call.
#pragma once

#include <atomic>
#include <cstdint>

#include "memberlist/completion.hpp"

namespace memberlist::net {

class Refusals {
public:
    static constexpr unsigned depth_max = 8;
    static constexpr std::uint64_t queued_max = 100'000;

    // The command may destroy this object.
    void refuse(Completion<> command);
    // Whether refuse() on this thread would return before it has called its command.
    static bool are_queued();

private:
    std::atomic<std::uint64_t> queued_{0};
};

}  // namespace memberlist::net
