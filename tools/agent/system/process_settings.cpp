#include "agent/system/process_settings.hpp"

#include <sys/resource.h>
#include <sys/stat.h>

#include <sstream>

#include "agent/system/child_processes.hpp"
#include "agent/system/unix_flavors.hpp"

namespace memberlist::agent {

namespace {

// Raises the soft limit on open files to the hard limit, because the node accepts streams only up
// to half of the soft limit.
void raise_descriptor_limit() {
    rlimit limit{};
    if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
    limit.rlim_cur = limit.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &limit);
}

}  // namespace

const std::string& shell_prelude() {
    static const std::string prelude = [] {
        const mode_t mask = ::umask(0);
        ::umask(mask);
        std::ostringstream text;
        if (rlimit limit{}; ::getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur != limit.rlim_max)
            text << "ulimit -S -n " << limit.rlim_cur << "; ";
        text << "umask 0" << std::oct << mask << "; ";
        return text.str();
    }();
    return prelude;
}

void apply_process_settings() {
    bound_malloc();
    shell_prelude();
    bound_stacks();
    raise_descriptor_limit();
    watch_children();
}

}  // namespace memberlist::agent
