#include "base/fork.hpp"

#include <atomic>
#include <chrono>
#include <optional>
#include <thread>

#include "os/process.hpp"
#include "os/sockets.hpp"

namespace memberlist::detail {

namespace {

// How long a fork waits for our locks to be released, and how long a thread waits for a fork to
// end. Normally both take moments. But either side may need a lock of the application that the
// other holds: for its clock or allocator, or in its own fork handler. So both give up after this
// time. A child that may hang is better than a parent that does.
constexpr std::chrono::seconds delay_max{1};
constexpr std::chrono::microseconds pause{50};
// The pause between two consecutive forks, if a thread has had to wait. A node takes many locks in
// one step, and must not wait for a fork at each of them.
constexpr std::chrono::milliseconds gap{1};

// These globals need no constructor or destructor, so they work before main() and after it.
std::atomic<unsigned> forks{0};
std::atomic<unsigned> forking_threads{0};
std::atomic<unsigned> holding_threads{0};  // threads whose `holds` is not zero
std::atomic<unsigned> waiting_threads{0};  // threads that wait for a fork to end
// Another thread has had to wait for a fork, so the next fork must first pause for `gap`.
std::atomic<bool> is_gap_owed{false};
// Concurrent forks take tickets and run one after the other, as they do in the system anyway.
// Otherwise they would overlap, and leave no gap in which other threads can take locks.
std::atomic<unsigned> next_ticket{0};
std::atomic<unsigned> served_ticket{0};
thread_local std::optional<unsigned> own_ticket;
thread_local unsigned holds = 0;
thread_local bool is_forking = false;

std::atomic_flag is_list_locked;  // guards the list of sockets below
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

// Lets the fork with the next ticket proceed. Does nothing if the queue has already passed
// `ticket`.
void end_turn(unsigned ticket) { served_ticket.compare_exchange_strong(ticket, ticket + 1); }

// The time limit applies separately to each fork ahead of us. With a single limit for the whole
// wait, all forks of a long queue would time out and start at once.
void wait_for_turn(unsigned ticket) {
    for (unsigned served = served_ticket; static_cast<int>(ticket - served) > 0; served = served_ticket) {
        const auto end = std::chrono::steady_clock::now() + delay_max;
        while (served_ticket == served && std::chrono::steady_clock::now() < end)
            std::this_thread::sleep_for(pause * (ticket - served));
        end_turn(served);
    }
}

void let_waiting_threads_pass() {
    const auto end = std::chrono::steady_clock::now() + delay_max;
    while (waiting_threads > 0 && std::chrono::steady_clock::now() < end) std::this_thread::sleep_for(pause);
    if (is_gap_owed.exchange(false)) std::this_thread::sleep_for(gap);
}

void before_fork() {
    if (!std::exchange(is_forking, true) && holds == 0) {
        own_ticket = next_ticket++;
        wait_for_turn(*own_ticket);
        let_waiting_threads_pass();
    }
    ++forking_threads;
    // Do not wait for other threads if this thread holds one of our locks, as it may when a signal
    // handler forks. The other threads may be waiting for that very lock.
    if (holds > 0) return;
    const auto end = std::chrono::steady_clock::now() + delay_max;
    while (holding_threads > 0 && std::chrono::steady_clock::now() < end) std::this_thread::sleep_for(pause);
}

void after_fork_in_parent() {
    --forking_threads;
    if (const auto ticket = std::exchange(own_ticket, std::nullopt)) end_turn(*ticket);
    is_forking = false;
}

void after_fork_in_child() {
    ++forks;
    forking_threads = 0;
    waiting_threads = 0;
    served_ticket = next_ticket.load();
    own_ticket.reset();
    holding_threads = holds > 0 ? 1 : 0;
    is_forking = false;
    is_list_locked.clear();
    for (SocketEntry* entry = std::exchange(first_entry, nullptr); entry != nullptr; entry = entry->next) {
        os::close_socket(static_cast<os::Socket>(entry->socket));
        entry->link = nullptr;
    }
}

// Registers our fork handlers before the application's globals register theirs. Our handler then
// runs last before a fork, when theirs have taken their locks, and first in the child.
[[gnu::constructor(101)]] void watch_forks() {
    os::on_fork(before_fork, after_fork_in_parent, after_fork_in_child);
}

}  // namespace

// This thread and a forking thread each increment their own counter before they read the other's,
// so at least one of the two sees the other and waits.
void hold_off_forks() noexcept {
    if (holds++ > 0) return;
    ++holding_threads;
    if (forking_threads == 0 || is_forking) return;
    const auto end = std::chrono::steady_clock::now() + delay_max;
    ++waiting_threads;
    is_gap_owed = true;
    while (forking_threads > 0 && std::chrono::steady_clock::now() < end) {
        --holding_threads;
        std::this_thread::sleep_for(pause);
        ++holding_threads;
    }
    --waiting_threads;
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
