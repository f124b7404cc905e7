// The RPC commands that need no state of the connection come from the table of commands. The
// others are in rpc_session.hpp.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "agent/commands/command_table.hpp"

namespace memberlist::agent {

// The state that all clients' commands share.
struct RpcAgent {
    CommandContext node;         ///< With a Serf.
    std::string auth_key;        ///< Empty: none.
    std::function<void()> stop;  ///< Ends the agent, which has left.
    rpc::AddressForm addresses = rpc::AddressForm::announced;
};

// Go's agents announce IPv4 addresses with 16 bytes if they choose them, as they do by default, and
// some clients read no other length. Our nodes announce 4 bytes, so we convert all addresses in
// that case. Go: net_transport.go FinalAdvertiseAddr.
rpc::AddressForm address_form_for(const Config& config);

// Null if there is none of that name.
const RpcCommand* find_rpc_command(std::string_view name);

}  // namespace memberlist::agent
