// Runs a command from the command line: sends it to a running agent, and prints the answer.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

#include "agent/commands/command_table.hpp"

namespace memberlist::agent {

struct AgentAddress {
    /// The control socket's path. If empty, the socket of the only running agent is used.
    std::string socket;
    /// The HOST:PORT of an agent's HTTP server, to use instead of the socket. May be empty.
    std::string http;
    /// The bearer token for `http`. If empty, MEMBERLIST_HTTP_TOKEN is used, if it is set.
    std::string token;
};

// Adds the options that choose the agent, in this group of the help.
void add_agent_address(CLI::App& command, const std::string& group, AgentAddress& agent);

// Fails if the agent refuses or cannot be reached.
Result<void> run_from_client(const Command& command, const Json& arguments, AgentAddress agent, bool as_json);

}  // namespace memberlist::agent
