// Lets a test learn how a program has ended after daemon(), which hides that from a shell.
#pragma once

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>

#include "visit.hpp"

namespace host {

// The constructor returns only in a child. The first process stays behind, waits for that child and
// for its daemon, and succeeds if both do.
class Supervisor {
public:
    Supervisor() {
        require(prctl(PR_SET_CHILD_SUBREAPER, 1) == 0 && pipe(pipe_.data()) == 0, "a supervisor can start");
        const pid_t child = fork();
        require(child >= 0, "the program can start");
        if (child > 0) supervise(child);
        close(pipe_[1]);
        end_if_hanging();
    }

    // Returns in the daemon, once the process that called it has ended and closed its sockets.
    void daemonize() {
        require(daemon(1, 1) == 0, "daemon() succeeds");
        end_if_hanging();
        char unused = 0;
        require(read(pipe_[0], &unused, 1) == 0, "the supervisor closes the pipe");
    }

private:
    // Nobody else could end a daemon, which has a session of its own.
    static void end_if_hanging() { alarm(static_cast<unsigned>(std::chrono::seconds(2 * patience).count())); }

    [[noreturn]] void supervise(pid_t child) {
        int status = -1;
        require(waitpid(child, &status, 0) == child && status == 0, "the program reaches daemon()");
        close(pipe_[1]);
        require(wait(&status) > 0 && status == 0, "the daemon succeeds");
        std::exit(0);
    }

    std::array<int, 2> pipe_{};
};

}  // namespace host
