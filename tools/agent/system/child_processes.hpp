// The agent's children: those that it starts, and those that it inherits as process 1.
#pragma once

#include <sys/types.h>

#include <functional>
#include <optional>

namespace memberlist::agent {

// A child process whose exit code is kept even if reap_children() reaps it. Not thread-safe.
class ChildProcess {
public:
    ChildProcess() = default;
    // Kills the child if it still runs.
    ~ChildProcess();
    ChildProcess(const ChildProcess&) = delete;
    ChildProcess& operator=(const ChildProcess&) = delete;

    // Starts the child; call it only once. `spawn` must start the leader of a new process group.
    // `spawn` and this function return 0, or an error number.
    int start(const std::function<int(pid_t&)>& spawn);
    bool has_ended();
    // Returns the exit code, or 128 plus the number of the signal that ended the child.
    int wait();
    void kill_group() const;

private:
    pid_t process_ = 0;
    std::optional<int> status_;  // also written by reap_children(), so guarded by its lock
};

// Reaps all children that have ended, so that no zombies remain.
void reap_children();

// Call it before the first thread starts. As process 1, as in a container, the agent inherits all
// orphans; then this starts a thread that reaps them.
void watch_children();

// If the agent is process 1, waits up to two seconds for all other processes to end. The exit of
// process 1 kills them, including a `leave` command that waits for the agent, as in a preStop hook.
void await_other_processes();

}  // namespace memberlist::agent
