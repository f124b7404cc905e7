// A disk that is full. It needs POSIX.
#pragma once

#include <sys/resource.h>

#include <csignal>

namespace memberlist::serf {

// Files cannot grow beyond `bytes` while it exists. That includes the test's output, so check
// nothing meanwhile.
class FullDisk {
public:
    explicit FullDisk(rlim_t bytes) : handler_(std::signal(SIGXFSZ, SIG_IGN)) {
        ::getrlimit(RLIMIT_FSIZE, &usual_);
        const rlimit small{.rlim_cur = bytes, .rlim_max = usual_.rlim_max};
        ::setrlimit(RLIMIT_FSIZE, &small);
    }
    ~FullDisk() {
        ::setrlimit(RLIMIT_FSIZE, &usual_);
        std::signal(SIGXFSZ, handler_);
    }
    FullDisk(const FullDisk&) = delete;
    FullDisk& operator=(const FullDisk&) = delete;

private:
    void (*handler_)(int);
    rlimit usual_{};
};

}  // namespace memberlist::serf
