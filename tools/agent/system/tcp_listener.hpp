// Sockets that listen on TCP, for the servers of the agent.
#pragma once

#include <optional>
#include <string>

#include "memberlist/address.hpp"
#include "memberlist/result.hpp"
#include "serf/rpc/socket.hpp"

namespace memberlist::agent {

// Which address families a socket that is bound to the IPv6 wildcard address (::) accepts.
enum class Families { system_default, ipv6_only, both };

// Listens on this address. Port 0 picks a free port. Error: `bind_failed`.
Result<serf::rpc::Socket> listen_on(const SocketAddress& address,
                                    Families families = Families::system_default);

// A server at 0.0.0.0 must be reachable at the address that its node advertises. So if `address` is
// 0.0.0.0 and `advertised` is IPv6, this listens on :: at the same port. Returns nullopt otherwise,
// and also, after a warning that names `option`, if listening fails.
std::optional<serf::rpc::Socket> listen_on_ipv6_if_needed(const SocketAddress& address,
                                                          const IpAddress& advertised, Families families,
                                                          const std::string& option);

// The address that a socket is bound to.
SocketAddress bound_address(const serf::rpc::Socket& socket);

// The IP address at the other end of a connection; nullopt if it has none, or has ended.
std::optional<IpAddress> client_address(int connection);

}  // namespace memberlist::agent
