#include "agent/system/process_settings.hpp"

#include <sys/resource.h>

#include "agent/system/child_processes.hpp"
#include "agent/system/unix_flavors.hpp"

namespace memberlist::agent {

namespace {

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

}  // namespace memberlist::agent
