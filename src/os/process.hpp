// The process: its threads, standard error, limits and host, and random bytes. Thread-safe.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <span>
#include <string>
#include <string_view>

namespace memberlist::os {

// Blocks signals on the calling thread while this object exists. Leaves out signals that the thread
// causes itself, such as SIGSEGV, and the one that profilers use.
class BlockedSignals {
public:
    BlockedSignals();
    ~BlockedSignals();
    BlockedSignals(const BlockedSignals&) = delete;
    BlockedSignals& operator=(const BlockedSignals&) = delete;

private:
    std::array<std::byte, 128> before_{};
};

// Names the calling thread, with at most 15 bytes.
void name_thread(const std::string& name);

// Writes a part of `text` to standard error, and returns its size: zero if that might block, or the
// reader is gone. Windows cannot tell, so a full pipe blocks there.
std::size_t offer_to_standard_error(std::string_view text);
// Writes without stdio, whose locks another thread may hold. May block.
void write_last_words(std::string_view text);

inline constexpr std::size_t random_bytes_max = 256;
[[nodiscard]] bool fill_random(std::span<std::uint8_t> out);
// Registers handlers that each fork() calls on the forking thread, as pthread_atfork() does.
// Returns false if the system cannot register them.
bool on_fork(void (*before)(), void (*in_parent)(), void (*in_child)());
// Returns a counter that increases in the child of each fork, or null if forks cannot be watched.
const std::atomic<unsigned>* fork_count();

// How many descriptors the process may open now (the soft limit RLIMIT_NOFILE).
std::size_t descriptors_max();
std::tm local_time(std::time_t time);
// Empty if the system does not tell.
std::string host_name();

}  // namespace memberlist::os
