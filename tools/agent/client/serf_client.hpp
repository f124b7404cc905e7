// `memberlist-agent serf COMMAND`: commands for any Serf agent with an RPC, Go's or ours.
#pragma once

namespace memberlist::agent {

// Whether the command line begins with "serf".
bool is_serf_command(int argc, const char* const* argv);

// Returns the exit code: 0, 1 if the command failed, or 2 for a wrong command line.
int run_serf_client(int argc, const char* const* argv);

}  // namespace memberlist::agent
