// The command line of a running agent: memberlist-agent COMMAND, made from the table in
// commands.hpp.
#pragma once

namespace memberlist::agent {

// Whether the first argument is a command, and not an option for a new agent.
bool is_client_command(int argc, const char* const* argv);

// Sends the command to a running agent and prints the answer. Returns the exit code: 0, 1 if the
// agent refused or cannot be reached, or 2 for a bad command line.
int run_client(int argc, const char* const* argv);

}  // namespace memberlist::agent
