// Settings of the agent's process: memory, stacks of threads, file descriptors, children.
#pragma once

#include <string>

namespace memberlist::agent {

// Call it first, before memory is used and threads start. docs/agent.md explains the settings.
void apply_process_settings();

// Commands that give a shell the limit on open files and the umask of the agent's start.
// Programs that use select(), or close every descriptor, fail with our limit.
const std::string& shell_prelude();

}  // namespace memberlist::agent
