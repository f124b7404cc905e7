// MemoryShortage: lets a node go on when the system gives no memory. Counts and logs what was
// dropped, and keeps a reserve with which to clean up.
//
// Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <new>

#include "base/telemetry.hpp"
#include "memberlist/time.hpp"

namespace memberlist::net {

class MemoryShortage {
public:
    // Runs `part`. Returns false, and counts the failure, if `part` was cut short by
    // std::bad_alloc.
    template <class Part>
    bool attempt(Part part) {
        try {
            part();
            return true;
        } catch (const std::bad_alloc&) {
            ++count_;
            return false;
        }
    }

    // Frees the reserve. Call this before cleaning up after a failure, which may need memory.
    void free_reserve() { reserve_.reset(); }

    // Call it after each step. If something was dropped, logs it, at most every ten seconds, and
    // restores the reserve.
    void end_step(TimePoint now, const Logger& log, const Metrics& metrics);

    // How many calls of attempt() have run out of memory.
    std::uint64_t count() const { return count_; }

private:
    static std::unique_ptr<std::byte[]> allocate_reserve();

    std::unique_ptr<std::byte[]> reserve_ = allocate_reserve();
    std::uint64_t count_ = 0;
    std::uint64_t reported_ = 0;
    TimePoint next_report_{};
};

}  // namespace memberlist::net
