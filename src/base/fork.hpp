// Tools that let the child of a fork() use the library, although the parent's threads are gone
// there.
//
// - No lock is lost: a fork waits until no other thread holds a Mutex.
// - An object with a thread of its own has a ForkDetector. In the child, it refuses all work, and
//   abandons what only that thread may touch.
// - The sockets of such threads are closed in the child, which would otherwise keep the parent's
//   ports and connections open.
//
// The state is shared by the whole process, so the shared library exports it to the components.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <utility>

#include "memberlist/error.hpp"
#include "memberlist/export.hpp"

namespace memberlist {

namespace detail {

// Between these two calls, a fork on another thread waits. They may be nested.
MEMBERLIST_API void hold_off_forks() noexcept;
MEMBERLIST_API void allow_forks() noexcept;
// Returns a number that increases in the child process of each fork.
MEMBERLIST_API unsigned forks_so_far() noexcept;

struct SocketEntry {
    std::uintptr_t socket = 0;
    SocketEntry* next = nullptr;
    SocketEntry** link = nullptr;  // what points to this entry; null if it is not listed
};
MEMBERLIST_API void list_socket(SocketEntry& entry) noexcept;
MEMBERLIST_API void unlist_socket(SocketEntry& entry) noexcept;

}  // namespace detail

// While this object exists, forks on other threads wait, so a child sees all or nothing of the
// changes made meanwhile. Keep its lifetime short.
class NoForks {
public:
    NoForks() { detail::hold_off_forks(); }
    ~NoForks() { detail::allow_forks(); }
    NoForks(const NoForks&) = delete;
    NoForks& operator=(const NoForks&) = delete;
};

// A std::mutex that is never locked by a thread that a fork has left behind.
class Mutex {
public:
    void lock() {
        detail::hold_off_forks();
        mutex_.lock();
    }
    void unlock() {
        mutex_.unlock();
        detail::allow_forks();
    }

private:
    std::mutex mutex_;
};

class ForkDetector {
public:
    // Whether this process is a child, or a later descendant, of the one that created the detector.
    bool has_forked() const { return forks_ != detail::forks_so_far(); }

private:
    unsigned forks_ = detail::forks_so_far();
};

// The error that an object returns in the child of a fork, where its thread does not exist.
inline Error left_behind_by_fork() {
    return {Errc::shutting_down,
            "fork() has left our thread in the parent; create a new node in this process"};
}

// Takes `value` and never destroys it. Use this in the child of a fork, for objects that a vanished
// thread may have left half changed, or that share their descriptors with the parent.
template <class T>
void abandon(T value) {
    union Undestroyed {
        explicit Undestroyed(T&& given) : kept(std::move(given)) {}
        ~Undestroyed() {}  // NOLINT(modernize-use-equals-default): the default is deleted
        T kept;
    } const abandoned(std::move(value));
}

// A condition variable for a Mutex, which must be locked for every call.
class Condition {
public:
    Condition() = default;
    ~Condition() {
        if (origin_.has_forked()) abandon(std::move(variable_));
    }
    Condition(const Condition&) = delete;
    Condition& operator=(const Condition&) = delete;

    void notify_one() {
        if (!origin_.has_forked()) variable_->notify_one();
    }
    void notify_all() {
        if (!origin_.has_forked()) variable_->notify_all();
    }
    void wait(std::unique_lock<Mutex>& lock, const auto& is_ready) {
        if (!is_ready()) variable().wait(lock, is_ready);
    }
    // Returns what `is_ready` returns at the end.
    bool wait_for(std::unique_lock<Mutex>& lock, auto time, const auto& is_ready) {
        return is_ready() || variable().wait_for(lock, time, is_ready);
    }

private:
    // A condition variable that a child inherits from a fork still counts the parent's waiters, and
    // would wait for them to wake up. So the child's first waiter replaces the variable. Until
    // then, there is nobody to notify.
    std::condition_variable_any& variable() {
        if (origin_.has_forked()) {
            abandon(std::exchange(variable_, std::make_unique<std::condition_variable_any>()));
            origin_ = {};
        }
        return *variable_;
    }

    ForkDetector origin_;
    std::unique_ptr<std::condition_variable_any> variable_ = std::make_unique<std::condition_variable_any>();
};

// Registers a socket that one of our threads serves, so that the child of a fork closes it. The
// child must then abandon() the socket's owner. Hold one NoForks while you open the socket and call
// set(), and again while you call reset() and close the socket.
class ClosedInChildren {
public:
    ClosedInChildren() = default;
    ~ClosedInChildren() { reset(); }
    ClosedInChildren(const ClosedInChildren&) = delete;
    ClosedInChildren& operator=(const ClosedInChildren&) = delete;

    template <class Socket>
    void set(Socket socket) {
        reset();
        entry_.socket = static_cast<std::uintptr_t>(socket);
        detail::list_socket(entry_);
    }
    void reset() { detail::unlist_socket(entry_); }

private:
    detail::SocketEntry entry_;
};

}  // namespace memberlist
