// What the agent does differently on Linux, FreeBSD and macOS. Child processes inherit none of the
// descriptors created here. macOS cannot set close-on-exec while creating a descriptor, so there
// posix_spawn() closes them.
#pragma once

#include <signal.h>
#include <spawn.h>

#include <array>
#include <optional>

#include "memberlist/time.hpp"

namespace memberlist::agent {

// Replacements for accept() and pipe() whose descriptors no child inherits. accept_client() may
// fail with EAGAIN even if the listener is blocking.
int accept_client(int listener);
bool open_pipe(std::array<int, 2>& ends);

// Turns on TCP_NODELAY and short keepalives. A client that has vanished would otherwise hold its
// slot for up to two hours. No effect on Unix sockets.
void watch_client(int socket);

// Keeps the child from inheriting descriptors other than the standard streams, as far as the system
// allows. Returns flags for posix_spawnattr_setflags().
short close_other_descriptors(posix_spawn_file_actions_t& files);
char** environment_variables();

void signal_own_process(int number);
struct TakenSignal {
    int number = 0;
    bool is_own = false;  // Whether the signal comes from signal_own_process().
};
// Waits for one of the signals in `set`, which must be blocked. Returns nullopt if `limit` has
// passed, or another signal's handler has run.
std::optional<TakenSignal> take_signal(const sigset_t& set, std::optional<Duration> limit);

// The processors that this process may use.
unsigned usable_processors();

// bound_malloc(), bound_stacks() and return_free_memory() limit the process's memory, and do
// something only with glibc. Other allocators return memory by themselves, and on musl the linker
// sets the size of stacks.
void bound_malloc();
void bound_stacks();
// Returns unused memory to the system if there is a lot of it, for example after many members have
// left. By itself, glibc returns only the free memory at the end of an arena.
void return_free_memory();

}  // namespace memberlist::agent
