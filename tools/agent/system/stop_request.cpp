#include "agent/system/stop_request.hpp"

#include <signal.h>

#include <algorithm>
#include <cstdlib>
#include <thread>

#include "agent/system/error_output.hpp"
#include "agent/system/output.hpp"
#include "agent/system/unix_flavors.hpp"

namespace memberlist::agent {

namespace {

constexpr std::chrono::seconds trim_interval{10};

sigset_t stop_signals() {
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGINT);
    sigaddset(&set, SIGTERM);
    return set;
}

// A signal from our own process counts as a command, because `leave` sends SIGTERM that way.
StopCause wait_for_stop_signal() {
    const sigset_t set = stop_signals();
    for (;;) {
        const auto signal = take_signal(set, std::nullopt);
        if (!signal) continue;
        if (signal->is_own) return StopCause::command;
        return signal->number == SIGINT ? StopCause::interrupt : StopCause::terminate;
    }
}

// Returns false if no signal arrived within `limit`. Ignores the signal that the command `leave`
// sends to our own process.
bool wait_for_second_signal(Duration limit) {
    const sigset_t set = stop_signals();
    const auto end = std::chrono::steady_clock::now() + limit;
    while (true) {
        const auto left = std::max(Duration(end - std::chrono::steady_clock::now()), Duration::zero());
        const auto signal = take_signal(set, left);
        if (signal && !signal->is_own) return true;
        if (!signal && left == Duration::zero()) return false;
    }
}

}  // namespace

StopCause StopRequest::wait() {
    std::unique_lock lock(mutex_);
    while (!changed_.wait_for(lock, trim_interval, [this] { return cause_.has_value(); }))
        return_free_memory();
    return cause_.value_or(StopCause::command);
}

void StopRequest::on_signal(StopCause cause) {
    const std::lock_guard lock(mutex_);
    if (!cause_) cause_ = cause;
    changed_.notify_all();
}

void block_stop_signals() {
    const sigset_t set = stop_signals();
    pthread_sigmask(SIG_BLOCK, &set, nullptr);
    ::signal(SIGPIPE, SIG_IGN);
}

void watch_stop_signals(std::shared_ptr<StopRequest> stop, Duration limit) {
    std::thread([stop = std::move(stop), limit] {
        stop->on_signal(wait_for_stop_signal());
        if (wait_for_second_signal(limit)) {
            complain("a second signal: stopping without waiting for a leave or for event handlers");
            finish_errors(std::chrono::milliseconds(100));
        } else {
            complain("could not leave the cluster in time; stopping without leaving");
            finish_errors();
        }
        std::_Exit(static_cast<int>(ExitCode::failure));
    }).detach();
}

}  // namespace memberlist::agent
