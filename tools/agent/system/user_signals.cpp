#include "agent/system/user_signals.hpp"

#include <pthread.h>
#include <signal.h>

namespace memberlist::agent {

namespace {

sigset_t user_signals() {
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGHUP);
    sigaddset(&set, SIGUSR1);
    return set;
}

int wait_for_user_signal() {
    const sigset_t set = user_signals();
    int number = 0;
    while (sigwait(&set, &number) != 0) {
    }
    return number;
}

}  // namespace

void block_user_signals() {
    const sigset_t set = user_signals();
    pthread_sigmask(SIG_BLOCK, &set, nullptr);
    // nohup sets SIGHUP to be ignored, and the BSDs discard an ignored signal even while it is
    // blocked.
    ::signal(SIGHUP, SIG_DFL);
}

void follow_user_signals(const std::stop_token& stop, const std::function<void()>& on_hangup,
                         const std::function<void()>& on_report) {
    const std::stop_callback wake_up(stop, [self = pthread_self()] { pthread_kill(self, SIGHUP); });
    for (int number = wait_for_user_signal(); !stop.stop_requested(); number = wait_for_user_signal())
        number == SIGHUP ? on_hangup() : on_report();
}

}  // namespace memberlist::agent
