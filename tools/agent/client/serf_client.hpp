// `memberlist-agent serf COMMAND`: commands for any Serf agent with an RPC, Go's or ours.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

#include "agent/commands/command_table.hpp"

namespace memberlist::agent {

struct RpcAddress {
    std::string address = "127.0.0.1:7373";
    std::string key;
};

void add_rpc_address(CLI::App& app, RpcAddress& agent);

// Calls `command.serf_client`, and prints the answer.
Result<void> run_over_rpc(const Command& command, const Json& arguments, const RpcAddress& agent,
                          bool as_json);

}  // namespace memberlist::agent
