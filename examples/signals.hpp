// Lets a program wait for SIGTERM, SIGINT (Ctrl-C) and SIGHUP, instead of being ended by them.
#pragma once

#include <pthread.h>
#include <signal.h>

#include <array>

// Create it at the start of main(), so that all threads inherit the blocked signals. A signal that
// arrives before wait() is kept until then.
class Signals {
public:
    Signals() {
        sigemptyset(&awaited_);
        for (const int number : numbers) sigaddset(&awaited_, number);
        pthread_sigmask(SIG_BLOCK, &awaited_, nullptr);
    }

    // Blocks until one of the three signals arrives, and returns its number.
    int wait() const {
        int number = 0;
        sigwait(&awaited_, &number);
        return number;
    }

    // Returns whether wait() would return at once.
    bool has_arrived() const {
        sigset_t pending{};
        sigpending(&pending);
        for (const int number : numbers) {
            if (sigismember(&pending, number) == 1) return true;
        }
        return false;
    }

private:
    static constexpr std::array numbers{SIGTERM, SIGINT, SIGHUP};
    sigset_t awaited_{};
};
