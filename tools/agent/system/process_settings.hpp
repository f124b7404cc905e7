// Settings of the agent's process: memory, stacks of threads, file descriptors, children.
#pragma once

namespace memberlist::agent {

// Call it first, before memory is used and threads start. docs/agent.md explains the settings.
void apply_process_settings();

// Returns unused memory to the system if there is a lot of it, for example after many members have
// left. By itself, glibc returns only the free memory at the end of an arena.
void return_free_memory();

}  // namespace memberlist::agent
