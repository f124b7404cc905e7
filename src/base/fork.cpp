#include "base/fork.hpp"

#include <atomic>
#include <chrono>
#include <thread>

#include "os/process.hpp"
#include "os/sockets.hpp"

namespace memberlist::detail {

namespace {

// Our locks are held for moments, and a fork takes little longer. But either side may need a lock
// of the application that the other holds: for its clock or allocator, or in its own handler of
// forks. So both give up after this time. A child that may hang is better than a parent that does.
constexpr std::chrono::seconds delay_max{1};
constexpr std::chrono::microseconds pause{50};

// All of these are plain values, so they work before main() and after it.
std::atomic<unsigned> forks{0};
std::atomic<unsigned> forking_threads{0};
std::atomic<unsigned> holding_threads{0};  // those whose `holds` is not zero
thread_local unsigned holds = 0;
thread_local bool is_forking = false;

std::atomic_flag is_list_locked;  // guards the entries
SocketEntry* first_entry = nullptr;

class ListLock {
public:
    ListLock() {
        while (is_list_locked.test_and_set(std::memory_order_acquire)) std::this_thread::yield();
    }
    ~ListLock() { is_list_locked.clear(std::memory_order_release); }
    ListLock(const ListLock&) = delete;
    ListLock& operator=(const ListLock&) = delete;

private:
    const NoForks no_forks_;
};

void before_fork() {
    is_forking = true;
    ++forking_threads;
    // A signal handler may fork while its thread holds a lock for which the others wait.
    if (holds > 0) return;
    const auto end = std::chrono::steady_clock::now() + delay_max;
    while (holding_threads > 0 && std::chrono::steady_clock::now() < end) std::this_thread::sleep_for(pause);
}

void after_fork_in_parent() {
    --forking_threads;
    is_forking = false;
}

void after_fork_in_child() {
    ++forks;
    forking_threads = 0;
    holding_threads = holds > 0 ? 1 : 0;
    is_forking = false;
    is_list_locked.clear();
    for (SocketEntry* entry = std::exchange(first_entry, nullptr); entry != nullptr; entry = entry->next) {
        os::close_socket(static_cast<os::Socket>(entry->socket));
        entry->link = nullptr;
    }
}

// Before the application's globals register their handlers. Ours is then the last one before a
// fork, when theirs have taken their locks, and the first one in the child.
[[gnu::constructor(101)]] void watch_forks() {
    os::on_fork(before_fork, after_fork_in_parent, after_fork_in_child);
}

}  // namespace

// Each side announces itself before it looks at the other, so at least one of them gives way.
void hold_off_forks() noexcept {
    if (holds++ > 0) return;
    ++holding_threads;
    if (forking_threads == 0 || is_forking) return;
    const auto end = std::chrono::steady_clock::now() + delay_max;
    while (forking_threads > 0 && std::chrono::steady_clock::now() < end) {
        --holding_threads;
        std::this_thread::sleep_for(pause);
        ++holding_threads;
    }
}

void allow_forks() noexcept {
    if (--holds == 0) --holding_threads;
}

unsigned forks_so_far() noexcept { return forks.load(std::memory_order_relaxed); }

void list_socket(SocketEntry& entry) noexcept {
    const ListLock lock;
    entry.next = std::exchange(first_entry, &entry);
    entry.link = &first_entry;
    if (entry.next != nullptr) entry.next->link = &entry.next;
}

void unlist_socket(SocketEntry& entry) noexcept {
    const ListLock lock;
    if (entry.link == nullptr) return;
    if (entry.next != nullptr) entry.next->link = entry.link;
    *std::exchange(entry.link, nullptr) = entry.next;
}

}  // namespace memberlist::detail
