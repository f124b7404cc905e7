// What the agent does differently on Linux, FreeBSD and macOS. Child processes inherit none of the
// descriptors. macOS cannot say so in the call that creates one, so there posix_spawn() closes
// them.
#pragma once

#include <signal.h>
#include <spawn.h>

#include <array>
#include <optional>

#include "memberlist/time.hpp"

namespace memberlist::agent {

// As accept(), but may fail with EAGAIN for any listener; and as pipe().
int accept_client(int listener);
bool open_pipe(std::array<int, 2>& ends);

// Sends at once, and finds out about a client that has vanished, which would otherwise hold its
// place for up to two hours. No effect on Unix sockets.
void watch_client(int socket);

// Keeps all but the standard streams from the child, as far as the system can. Returns flags for
// posix_spawnattr_setflags().
short close_other_descriptors(posix_spawn_file_actions_t& files);
char** environment_variables();

void signal_own_process(int number);
struct TakenSignal {
    int number = 0;
    bool is_own = false;  // it comes from signal_own_process()
};
// Waits for one of these signals, which are blocked. Absent: the limit has passed, or another
// signal's handler has run.
std::optional<TakenSignal> take_signal(const sigset_t& set, std::optional<Duration> limit);

// The processors that this process may use.
unsigned usable_processors();

// These three do something only with glibc. Other allocators return memory by themselves, and on
// musl the linker sets the size of stacks.
void bound_malloc();
void bound_stacks();
// Returns unused memory to the system if there is a lot of it, for example after many members have
// left. By itself, glibc returns only the free memory at the end of an arena.
void return_free_memory();

}  // namespace memberlist::agent
