// Sockets that listen on TCP, for the servers of the agent.
#pragma once

#include "memberlist/address.hpp"
#include "memberlist/result.hpp"
#include "serf/rpc/socket.hpp"

namespace memberlist::agent {

// Listens on this address. Port 0 picks a free port. Error: `bind_failed`.
Result<serf::rpc::Socket> listen_on(const SocketAddress& address);

// The address that a socket is bound to.
SocketAddress bound_address(const serf::rpc::Socket& socket);

}  // namespace memberlist::agent
