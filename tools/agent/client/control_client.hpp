// Runs a command of the table for the command line: asks a running agent, and prints the answer.
#pragma once

#include <string>

#include "agent/commands/command_table.hpp"

namespace memberlist::agent {

struct AgentAddress {
    std::string socket;  ///< Empty: that of the only agent that is running.
};

// Fails if the agent refuses or cannot be reached.
Result<void> run_from_client(const Command& command, const Json& arguments, AgentAddress agent, bool as_json);

}  // namespace memberlist::agent
