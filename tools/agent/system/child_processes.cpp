#include "agent/system/child_processes.hpp"

#include <pthread.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <mutex>
#include <thread>
#include <vector>

namespace memberlist::agent {

namespace {

struct AwaitedChildren {
    struct Child {
        pid_t process;
        std::optional<int>* status;
    };

    std::mutex mutex;  // held while a child is started or reaped
    std::vector<Child> all;
};

// Never destroyed: the thread that reaps runs until the process ends.
AwaitedChildren& awaited_children() {
    static auto* const children = new AwaitedChildren;
    return *children;
}

}  // namespace

ChildProcess::~ChildProcess() {
    if (process_ == 0) return;
    if (!has_ended()) kill_group();
    wait();
    const std::lock_guard lock(awaited_children().mutex);
    std::erase_if(awaited_children().all, [this](const auto& child) { return child.status == &status_; });
}

int ChildProcess::start(const std::function<int(pid_t&)>& spawn) {
    AwaitedChildren& children = awaited_children();
    const std::lock_guard lock(children.mutex);
    children.all.reserve(children.all.size() + 1);
    pid_t process = 0;
    if (const int error = spawn(process); error != 0) return error;
    process_ = process;
    children.all.push_back({process_, &status_});
    return 0;
}

bool ChildProcess::has_ended() {
    const std::lock_guard lock(awaited_children().mutex);
    int status = 255 << 8;  // If waitpid() fails, report the exit code 255.
    if (!status_ && ::waitpid(process_, &status, WNOHANG) != 0) status_ = status;
    return status_.has_value();
}

int ChildProcess::wait() {
    constexpr int signalled = 128;
    while (!has_ended()) std::this_thread::sleep_for(std::chrono::milliseconds(1));
    const int status = status_.value_or(0);
    return WIFEXITED(status) ? WEXITSTATUS(status) : signalled + WTERMSIG(status);
}

void ChildProcess::kill_group() const {
    if (process_ != 0) ::kill(-process_, SIGKILL);
}

void reap_children() {
    AwaitedChildren& children = awaited_children();
    const std::lock_guard lock(children.mutex);
    int status = 0;
    for (pid_t ended = 0; (ended = ::waitpid(-1, &status, WNOHANG)) > 0;) {
        for (const auto& child : children.all) {
            if (child.process == ended && !*child.status) *child.status = status;
        }
    }
}

void await_other_processes() {
    // Signal 0 only asks whether there is a process.
    for (int i = 0; i < 200 && ::getpid() == 1 && ::kill(-1, 0) == 0; ++i)
        std::this_thread::sleep_for(std::chrono::milliseconds(10));
}

void watch_children() {
    // If we inherited SIGCHLD as ignored, the system would discard the children's exit codes.
    ::signal(SIGCHLD, SIG_DFL);
    if (::getpid() != 1) return;
    // The reaper thread starts with all signals blocked. This thread and all later ones block
    // SIGCHLD, so that only the reaper receives it.
    sigset_t all;
    sigset_t blocked;
    sigfillset(&all);
    ::pthread_sigmask(SIG_BLOCK, &all, &blocked);
    std::thread([] {
        sigset_t child;
        sigemptyset(&child);
        sigaddset(&child, SIGCHLD);
        for (int number = 0;; ::sigwait(&child, &number)) reap_children();
    }).detach();
    sigaddset(&blocked, SIGCHLD);
    ::pthread_sigmask(SIG_SETMASK, &blocked, nullptr);
}

}  // namespace memberlist::agent
