// Runs a command of the table for the command line: asks a running agent, and prints the answer.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

#include "agent/commands/command_table.hpp"

namespace memberlist::agent {

struct AgentAddress {
    std::string socket;  ///< Empty: that of the only agent that is running.
    std::string http;    ///< HOST:PORT, which is used instead; or empty.
    std::string token;   ///< For `http`. Empty: that in MEMBERLIST_HTTP_TOKEN, if any.
};

// Adds the options that choose the agent, in this group of the help.
void add_agent_address(CLI::App& command, const std::string& group, AgentAddress& agent);

// Fails if the agent refuses or cannot be reached.
Result<void> run_from_client(const Command& command, const Json& arguments, AgentAddress agent, bool as_json);

}  // namespace memberlist::agent
