// Helpers for the agent's own background threads.
#pragma once

#include <chrono>
#include <new>
#include <stop_token>
#include <thread>
#include <utility>

#include "agent/system/error_output.hpp"
#include "memberlist/time.hpp"

namespace memberlist::agent {

// Runs `work(stop)` on a new thread. If `work` throws std::bad_alloc, which would otherwise end the
// process, it is started again after a pause.
template <class Work>
std::jthread start_worker(Work work) {
    return std::jthread([work = std::move(work)](const std::stop_token& stop) {
        constexpr std::chrono::milliseconds pause{500};
        for (bool has_failed = false; !stop.stop_requested();) {
            try {
                if (std::exchange(has_failed, false))
                    complain("out of memory; restarting the interrupted work");
                return work(stop);
            } catch (const std::bad_alloc&) {
                has_failed = true;
                std::this_thread::sleep_for(pause);
            }
        }
    });
}

// Returns false if `stop` was requested before `pause` ended.
bool pause_for(const std::stop_token& stop, Duration pause);

}  // namespace memberlist::agent
