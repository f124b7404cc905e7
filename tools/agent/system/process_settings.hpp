// Settings of the agent's process: memory, stacks of threads, file descriptors, children.
#pragma once

#include <string>

namespace memberlist::agent {

// Call it first, before memory is used and threads start. docs/agent.md explains the settings.
void apply_process_settings();

// Returns shell commands that restore the limit on open files and the umask with which the agent
// started. Programs that use select(), or close every descriptor, fail with the agent's raised
// limit.
const std::string& shell_prelude();

}  // namespace memberlist::agent
