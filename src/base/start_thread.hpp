// start_thread(): starts a thread of our own. It has a name, for ps, top and debuggers, and takes
// no signals, so that they reach the application's threads.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "os/process.hpp"

namespace memberlist {

// The thread is called "ml-" and the first twelve bytes of `name`: the system allows no more.
// Throws std::system_error if the system cannot start a thread.
template <class Work>
std::thread start_thread(std::string_view name, Work work) {
    constexpr std::size_t name_bytes_max = 12;
    const os::BlockedSignals blocked;  // the new thread inherits the blocked signals
    return std::thread(
        [shown = "ml-" + std::string(name.substr(0, name_bytes_max)), work = std::move(work)]() mutable {
            os::name_thread(shown);
            work();
        });
}

// Like start_thread(), for a thread that nobody joins. A mutex keeps the thread from ending before
// it is detached. Otherwise MinGW's winpthreads would reuse the thread's record too early for the
// next thread, which then crashes or never runs.
template <class Work>
void start_detached(std::string_view name, Work work) {
    const auto detaching = std::make_shared<std::mutex>();
    const std::lock_guard lock(*detaching);
    start_thread(name, [detaching, work = std::move(work)]() mutable {
        work();
        const std::lock_guard detached(*detaching);
    }).detach();
}

}  // namespace memberlist
