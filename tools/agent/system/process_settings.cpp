#include "agent/system/process_settings.hpp"

#include <malloc.h>
#include <pthread.h>
#include <sys/resource.h>

#include <algorithm>
#include <cstddef>

#include "agent/system/child_processes.hpp"

namespace memberlist::agent {

namespace {

constexpr int arenas_max = 2;
constexpr int large_block_bytes = 1024 * 1024;
constexpr std::size_t stack_bytes = 1024 * 1024;
constexpr std::size_t free_bytes_max = 256 * 1024;

// By default, glibc keeps the memory of freed blocks of up to 32 MiB, and each thread may get an
// arena of its own. With a fixed threshold, every large buffer goes back to the system at once.
void bound_malloc() {
#ifdef __GLIBC__
    ::mallopt(M_ARENA_MAX, arenas_max);
    ::mallopt(M_MMAP_THRESHOLD, large_block_bytes);
    ::mallopt(M_TRIM_THRESHOLD, large_block_bytes);
#endif
}

// For threads that start from now on. glibc reads RLIMIT_STACK only when the program starts, and
// std::thread has no setting.
void bound_stacks() {
#ifdef __GLIBC__
    pthread_attr_t attributes;
    if (::pthread_attr_init(&attributes) != 0) return;
    if (::pthread_attr_setstacksize(&attributes, stack_bytes) == 0) ::pthread_setattr_default_np(&attributes);
    ::pthread_attr_destroy(&attributes);
#endif
}

// The node accepts no more streams than half of the soft limit allows.
void raise_descriptor_limit() {
    rlimit limit{};
    if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
    limit.rlim_cur = limit.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &limit);
}

}  // namespace

void apply_process_settings() {
    bound_malloc();
    bound_stacks();
    raise_descriptor_limit();
    watch_children();
}

void return_free_memory() {
#ifdef __GLIBC__
    // Memory that was returned still counts as free until it is used again.
    static std::size_t returned = 0;
    const std::size_t free = ::mallinfo2().fordblks;
    returned = std::min(returned, free);
    if (free - returned <= free_bytes_max) return;
    ::malloc_trim(0);
    returned = free;
#endif
}

}  // namespace memberlist::agent
