// Child: runs a part of a test in the child of a fork.
#pragma once

#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <cstdlib>
#include <functional>

#include "support/eventually.hpp"

// Catch's assertions would report to the child's own copy of the results.
#define CHILD_CHECK(...) ::memberlist::test::check_in_child(static_cast<bool>(__VA_ARGS__), #__VA_ARGS__)

namespace memberlist::test {

inline void check_in_child(bool holds, const char* text) {
    if (holds) return;
    std::printf("failed in the child: %s\n", text);
    std::fflush(stdout);
    std::_Exit(1);
}

class Child {
public:
    explicit Child(const std::function<void()>& work) : id_(::fork()) {
        if (id_ != 0) return;
        ::alarm(static_cast<unsigned>(patience.count()));
        work();
        std::_Exit(0);
    }

    // Waits for its end.
    bool succeeds() const {
        int status = 0;
        return id_ > 0 && ::waitpid(id_, &status, 0) == id_ && status == 0;
    }

private:
    const pid_t id_;
};

// Lets one process wait for another. Create it before the fork.
class Signal {
public:
    Signal() {
        if (::pipe(ends_.data()) != 0) std::abort();
    }
    ~Signal() {
        for (const int end : ends_) ::close(end);
    }
    Signal(const Signal&) = delete;
    Signal& operator=(const Signal&) = delete;

    void give() const {
        if (::write(ends_[1], "x", 1) != 1) std::abort();
    }
    void await() const {
        char byte = 0;
        if (::read(ends_[0], &byte, 1) != 1) std::abort();
    }

private:
    std::array<int, 2> ends_{};
};

}  // namespace memberlist::test
