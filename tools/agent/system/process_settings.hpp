// Settings of the agent's process: memory, stacks of threads, file descriptors, children.
#pragma once

namespace memberlist::agent {

// Call it first, before memory is used and threads start. docs/agent.md explains the settings.
void apply_process_settings();

}  // namespace memberlist::agent
