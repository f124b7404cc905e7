// Looks up the commands of Serf's RPC in the agent's command table. Commands that need the state of
// a connection are in rpc_session.hpp instead.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "agent/commands/command_table.hpp"

namespace memberlist::agent {

// The state that all clients' commands share.
struct RpcAgent {
    CommandContext node;         ///< Its field `serf` is always set.
    std::string auth_key;        ///< The key that clients must send; empty if none is required.
    std::function<void()> stop;  ///< Stops the agent after it has left the cluster.
    rpc::AddressForm addresses = rpc::AddressForm::announced;
};

// Returns how the RPC encodes addresses. A Go agent that chooses its own address, as it does by
// default, announces IPv4 with 16 bytes, and some clients read no other length. Our nodes announce
// 4 bytes, so the RPC converts all addresses if this node has chosen its own. Go: net_transport.go
// FinalAdvertiseAddr.
rpc::AddressForm address_form_for(const Config& config);

// Null if there is none of that name.
const RpcCommand* find_rpc_command(std::string_view name);

}  // namespace memberlist::agent
