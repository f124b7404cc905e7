// Sockets that listen on TCP, for the servers of the agent.
#pragma once

#include <optional>
#include <string>

#include "memberlist/address.hpp"
#include "memberlist/result.hpp"
#include "serf/rpc/socket.hpp"

namespace memberlist::agent {

// Which clients a socket at :: accepts.
enum class Families { system_default, ipv6_only, both };

// Listens on this address. Port 0 picks a free port. Error: `bind_failed`.
Result<serf::rpc::Socket> listen_on(const SocketAddress& address,
                                    Families families = Families::system_default);

// A server at 0.0.0.0 must be reachable at the address that its node advertises. Listens on :: at
// the port of `address` if that takes IPv6. Returns nullopt if it does not, or, after a warning
// that names `option`, if the host refuses.
std::optional<serf::rpc::Socket> listen_on_ipv6_if_needed(const SocketAddress& address,
                                                          const IpAddress& advertised, Families families,
                                                          const std::string& option);

// The address that a socket is bound to.
SocketAddress bound_address(const serf::rpc::Socket& socket);

}  // namespace memberlist::agent
