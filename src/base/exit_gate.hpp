// ExitGate: keeps our threads out of a library that frees its state when the process exits.
//
// A thread holds a Pass for each short use of the library. An exit handler calls close() before the
// library cleans up. The gate has no destructor and no lock, so it works in any global's
// constructor or destructor, and after a fork. Thread-safe.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <thread>

#include "os/process.hpp"

namespace memberlist {

class ExitGate {
public:
    // A Pass converts to true if the gate was open. The thread that holds it must not block, or run
    // the application's code.
    class Pass {
    public:
        explicit Pass(ExitGate& gate) : gate_(gate), is_valid_(gate.enter()) {}
        ~Pass() {
            if (is_valid_) --gate_.passes_;
        }
        Pass(const Pass&) = delete;
        Pass& operator=(const Pass&) = delete;

        explicit operator bool() const { return is_valid_; }

    private:
        ExitGate& gate_;
        const bool is_valid_;
    };

    // Refuses new passes, and waits for the existing ones to end. Gives up after some seconds,
    // because a Pass may never be destroyed: it may belong to the calling thread itself, in a
    // signal handler, or to a thread that Windows has already ended.
    void close() {
        constexpr int pauses_max = 5'000;
        is_closed_ = true;
        for (int i = 0; i < pauses_max && count_of(in_this_process(passes_)) > 0; ++i)
            std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }

private:
    static constexpr int count_bits = 32;
    static std::uint32_t count_of(std::uint64_t passes) { return static_cast<std::uint32_t>(passes); }

    // Passes from before a fork belong to threads that the child does not have.
    static std::uint64_t in_this_process(std::uint64_t passes) {
        const std::atomic<unsigned>* const fork_count = os::fork_count();
        const std::uint64_t forks = fork_count != nullptr ? fork_count->load() : 0;
        return passes >> count_bits == forks ? passes : forks << count_bits;
    }

    // Increments the count before the final check of `is_closed_`, so either close() sees this
    // pass, or this pass sees close().
    bool enter() {
        if (is_closed_) return false;
        std::uint64_t seen = passes_;
        while (!passes_.compare_exchange_weak(seen, in_this_process(seen) + 1)) {
        }
        if (!is_closed_) return true;
        --passes_;
        return false;
    }

    std::atomic<bool> is_closed_ = false;
    // The low 32 bits count the passes. The high bits hold os::fork_count() at the time of
    // counting.
    std::atomic<std::uint64_t> passes_ = 0;
};

}  // namespace memberlist
