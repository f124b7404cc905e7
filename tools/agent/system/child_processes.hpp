// The agent's children: those that it starts, and those that it inherits as process 1.
#pragma once

#include <sys/types.h>

#include <functional>
#include <optional>

namespace memberlist::agent {

// A child whose exit code reap_children() does not take away. Not thread-safe.
class ChildProcess {
public:
    ChildProcess() = default;
    // Kills the child if it still runs.
    ~ChildProcess();
    ChildProcess(const ChildProcess&) = delete;
    ChildProcess& operator=(const ChildProcess&) = delete;

    // Once. `spawn` starts the leader of a new process group. Both return 0, or an error number.
    int start(const std::function<int(pid_t&)>& spawn);
    bool has_ended();
    // Returns the exit code, or 128 and the number of the signal that ended the child.
    int wait();
    void kill_group() const;

private:
    pid_t process_ = 0;
    std::optional<int> status_;  // also written by reap_children(), so guarded by its lock
};

// Removes all children that have ended from the table of processes.
void reap_children();

// Call it before the first thread starts. As process 1, as in a container, the agent inherits all
// orphans; then this starts a thread that reaps them.
void watch_children();

// The end of process 1 kills all others, among them a `leave` that waits for it, such as a preStop
// hook. As process 1, this gives them two seconds.
void await_other_processes();

}  // namespace memberlist::agent
