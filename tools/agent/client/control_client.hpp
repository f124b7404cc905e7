// Runs a command from the command line: sends it to a running agent, and prints the answer.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

#include "agent/client/http_client.hpp"

#include "agent/commands/command_table.hpp"

namespace memberlist::agent {

// Adds the options that choose the agent, in this group of the help.
void add_agent_address(CLI::App& command, const std::string& group, AgentAddress& agent);

// Fails if the agent refuses or cannot be reached.
Result<void> run_from_client(const Command& command, const Json& arguments, AgentAddress agent, bool as_json);

}  // namespace memberlist::agent
