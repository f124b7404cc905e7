// Waiting for a condition, in tests with threads or sockets.
#pragma once

#include <chrono>
#include <functional>
#include <thread>

namespace memberlist::test {

// Ends a test that hangs. No test comes near it, even on a busy machine.
inline constexpr std::chrono::seconds patience{120};

// Polls until `holds` returns true. Returns false if it has not after `patience`.
inline bool eventually(const std::function<bool()>& holds) {
    const auto deadline = std::chrono::steady_clock::now() + patience;
    while (!holds()) {
        if (std::chrono::steady_clock::now() > deadline) return false;
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    return true;
}

}  // namespace memberlist::test
