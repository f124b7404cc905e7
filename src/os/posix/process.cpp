#include "os/process.hpp"

#include <poll.h>
#include <pthread.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <csignal>
#include <cstring>
#include <limits>

namespace memberlist::os {

BlockedSignals::BlockedSignals() {
    sigset_t all;
    sigset_t before{};
    static_assert(sizeof before <= sizeof before_);
    sigfillset(&all);
    for (const int own : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS, SIGABRT, SIGPROF})
        sigdelset(&all, own);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    std::memcpy(before_.data(), &before, sizeof before);
}

BlockedSignals::~BlockedSignals() {
    sigset_t before;
    std::memcpy(&before, before_.data(), sizeof before);
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

void name_thread(const std::string& name) {
#ifdef __APPLE__
    pthread_setname_np(name.c_str());
#else
    pthread_setname_np(pthread_self(), name.c_str());
#endif
}

// A pipe that poll() reports as writable takes PIPE_BUF bytes without blocking. Nothing is written
// to a pipe whose reader is gone, because SIGPIPE would end the process.
std::size_t offer_to_standard_error(std::string_view text) {
    pollfd descriptor{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
    if (::poll(&descriptor, 1, 0) != 1) return 0;
#ifdef __APPLE__
    // On macOS, poll() does not support devices, and reports POLLNVAL for them.
    if (descriptor.revents == POLLNVAL) descriptor.revents = POLLOUT;
#endif
    if (descriptor.revents != POLLOUT) return 0;
    const ssize_t written = ::write(STDERR_FILENO, text.data(), std::min<std::size_t>(text.size(), PIPE_BUF));
    return written > 0 ? static_cast<std::size_t>(written) : 0;
}

void write_last_words(std::string_view text) {
    [[maybe_unused]] const auto written = ::write(STDERR_FILENO, text.data(), text.size());
}

bool fill_random(std::span<std::uint8_t> out) { return ::getentropy(out.data(), out.size()) == 0; }

bool on_fork(void (*before)(), void (*in_parent)(), void (*in_child)()) {
    return ::pthread_atfork(before, in_parent, in_child) == 0;
}

const std::atomic<unsigned>* fork_count() {
    static std::atomic<unsigned> forks{0};
    static const bool is_watched = on_fork(nullptr, nullptr, [] { ++forks; });
    return is_watched ? &forks : nullptr;
}

std::size_t descriptors_max() {
    rlimit limit{};
    if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return std::numeric_limits<std::size_t>::max();
    return static_cast<std::size_t>(limit.rlim_cur);
}

std::tm local_time(std::time_t time) {
    std::tm local{};
    ::localtime_r(&time, &local);
    return local;
}

std::string host_name() {
    std::array<char, 256> name{};
    return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "";
}

}  // namespace memberlist::os
