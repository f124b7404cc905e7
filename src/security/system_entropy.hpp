// SystemEntropy: random bytes from the operating system.
//
// A node needs 12 of them for each encrypted packet, and asking the system takes as long as
// encrypting one. So it asks for many at once and keeps the rest. Bytes are wiped when they are
// handed out, so none is used twice. Unused bytes could be duplicated in two ways. After a fork,
// the child discards them. For cloned virtual machines, the time is mixed in, so that nonces are
// unlikely to repeat. Not thread-safe.
#pragma once

#include <array>

#include "memberlist/capabilities.hpp"
#include "os/process.hpp"

namespace memberlist::security {

class SystemEntropy final : public Entropy {
public:
    SystemEntropy() = default;
    ~SystemEntropy() override;
    SystemEntropy(const SystemEntropy&) = delete;
    SystemEntropy& operator=(const SystemEntropy&) = delete;

    bool fill(std::span<std::uint8_t> out) override;

private:
    bool refill();

    // Null if forks cannot be detected. The pool is not used then.
    const std::atomic<unsigned>* const fork_count_ = os::fork_count();
    std::array<std::uint8_t, os::random_bytes_max> pool_{};
    std::size_t left_ = 0;  // how many unused bytes remain, at the end of the pool
    unsigned forks_ = 0;    // the fork count when the pool was filled
};

}  // namespace memberlist::security
