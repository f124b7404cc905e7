#include "agent/system/unix_flavors.hpp"

#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <unistd.h>
#ifdef __GLIBC__
#include <malloc.h>
#endif

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <thread>
#include <tuple>

#include "os/sockets.hpp"

#ifndef __linux__
extern "C" char** environ;
#endif

namespace memberlist::agent {

char** environment_variables() { return environ; }

void watch_client(int socket) {
#ifdef __APPLE__
    constexpr int idle_time = TCP_KEEPALIVE;
#else
    constexpr int idle_time = TCP_KEEPIDLE;
#endif
    constexpr int seconds = 15;
    std::ignore = os::set_option(socket, SOL_SOCKET, SO_KEEPALIVE, 1);
    std::ignore = os::set_option(socket, IPPROTO_TCP, idle_time, seconds);
    std::ignore = os::set_option(socket, IPPROTO_TCP, TCP_KEEPINTVL, seconds);
    std::ignore = os::set_option(socket, IPPROTO_TCP, TCP_NODELAY, 1);
}

unsigned usable_processors() {
#ifdef __linux__
    cpu_set_t usable;
    if (::sched_getaffinity(0, sizeof usable, &usable) == 0) return static_cast<unsigned>(CPU_COUNT(&usable));
#endif
    return std::thread::hardware_concurrency();
}

#ifdef __APPLE__

namespace {
std::atomic<bool> has_signaled_itself = false;
}

// Never blocks, because on macOS shutdown() does not interrupt accept(). Clears O_NONBLOCK, which
// the client's socket would inherit from the listener.
int accept_client(int listener) {
    pollfd waiting{.fd = listener, .events = POLLIN, .revents = 0};
    if (::poll(&waiting, 1, 0) != 1) {
        errno = EAGAIN;
        return -1;
    }
    const int client = ::accept(listener, nullptr, nullptr);
    if (client >= 0) ::fcntl(client, F_SETFL, 0);
    return client;
}

bool open_pipe(std::array<int, 2>& ends) { return ::pipe(ends.data()) == 0; }

short close_other_descriptors(posix_spawn_file_actions_t& files) {
    for (const int kept : {STDOUT_FILENO, STDERR_FILENO})
        ::posix_spawn_file_actions_addinherit_np(&files, kept);
    return POSIX_SPAWN_CLOEXEC_DEFAULT;
}

void signal_own_process(int number) {
    has_signaled_itself = true;
    ::kill(::getpid(), number);
}

// macOS has only sigwait(), which has no timeout and does not name the sender. So this polls for
// pending signals, and uses a flag to recognize our own.
std::optional<TakenSignal> take_signal(const sigset_t& set, std::optional<Duration> limit) {
    const auto end = std::chrono::steady_clock::now() + limit.value_or(Duration::zero());
    for (sigset_t pending = 0; limit && (::sigpending(&pending) != 0 || (pending & set) == 0);) {
        if (std::chrono::steady_clock::now() >= end) return std::nullopt;
        std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
    int number = 0;
    if (::sigwait(&set, &number) != 0) return std::nullopt;
    return TakenSignal{number, has_signaled_itself.exchange(false)};
}

#else

int accept_client(int listener) { return ::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC); }

bool open_pipe(std::array<int, 2>& ends) { return ::pipe2(ends.data(), O_CLOEXEC) == 0; }

short close_other_descriptors([[maybe_unused]] posix_spawn_file_actions_t& files) {
#if (defined(__GLIBC__) && __GLIBC_MINOR__ >= 34) || defined(__FreeBSD__)
    ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
#endif
    return 0;
}

void signal_own_process(int number) { ::kill(::getpid(), number); }

std::optional<TakenSignal> take_signal(const sigset_t& set, std::optional<Duration> limit) {
    const Duration time = limit.value_or(Duration::zero());
    const auto seconds = std::chrono::floor<std::chrono::seconds>(time);
    const timespec timeout{.tv_sec = seconds.count(), .tv_nsec = (time - seconds).count()};
    siginfo_t signal{};
    const int number = limit ? ::sigtimedwait(&set, &signal, &timeout) : ::sigwaitinfo(&set, &signal);
    if (number < 0) return std::nullopt;
    return TakenSignal{number, signal.si_pid == ::getpid()};
}

#endif

#ifdef __GLIBC__

// By default, glibc keeps the memory of freed blocks of up to 32 MiB, and each thread may get an
// arena of its own. With a fixed threshold, every large buffer goes back to the system at once.
void bound_malloc() {
    constexpr int arenas_max = 2;
    constexpr int large_block_bytes = 1024 * 1024;
    ::mallopt(M_ARENA_MAX, arenas_max);
    ::mallopt(M_MMAP_THRESHOLD, large_block_bytes);
    ::mallopt(M_TRIM_THRESHOLD, large_block_bytes);
}

// Limits the stacks of threads that start from now on. This needs a pthread default, because glibc
// reads RLIMIT_STACK only when the program starts, and std::thread has no setting.
void bound_stacks() {
    constexpr std::size_t stack_bytes = 1024 * 1024;
    pthread_attr_t attributes;
    if (::pthread_attr_init(&attributes) != 0) return;
    if (::pthread_attr_setstacksize(&attributes, stack_bytes) == 0) ::pthread_setattr_default_np(&attributes);
    ::pthread_attr_destroy(&attributes);
}

void return_free_memory() {
    constexpr std::size_t free_bytes_max = 256 * 1024;
    // mallinfo2() counts memory as free even after malloc_trim() has returned it to the system. So
    // remember how much was returned, and trim only if much more has become free.
    static std::size_t returned = 0;
    const std::size_t free = ::mallinfo2().fordblks;
    returned = std::min(returned, free);
    if (free - returned <= free_bytes_max) return;
    ::malloc_trim(0);
    returned = free;
}

#else

void bound_malloc() {}
void bound_stacks() {}
void return_free_memory() {}

#endif

}  // namespace memberlist::agent
