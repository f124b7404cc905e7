// Chooses the address that we advertise to other members.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/logger.hpp"
#include "memberlist/address.hpp"
#include "memberlist/result.hpp"
#include "net/host_addresses.hpp"

namespace memberlist::net {

// Returns the address to bind on a host with these `addresses`. That is `wanted`, except that ::
// replaces 0.0.0.0 if the host has IPv6 and the node will advertise IPv6: because `configured` says
// so, or because the host's private addresses are all IPv6. Go always binds :: instead of 0.0.0.0.
SocketAddress listen_address(const SocketAddress& wanted, const std::optional<SocketAddress>& configured,
                             const std::vector<HostAddress>& addresses);

// Returns `configured` if given, with the bound port if its port is 0. Otherwise returns `bound`.
// If that is unspecified, returns a private address of this host at which such a socket can be
// reached, with the bound port: if possible, one on the interface of the default route. Logs the
// choice if there was one. `bind_failed` if there is no such address.
//
// Go: memberlist.go refreshAdvertise.
Result<SocketAddress> advertise_address(const std::optional<SocketAddress>& configured,
                                        const SocketAddress& bound, const Logger& log);

// Chooses the address to advertise for a socket bound to all interfaces, on a host with these
// addresses. `routed`: the interface of the default route.
Result<SocketAddress> choose_address(const SocketAddress& bound, std::vector<HostAddress> addresses,
                                     const std::string& routed, const Logger& log);

// Whether the address is in one of the special-purpose ranges of RFC 6890, that is, not public. Go:
// the same list, from go-sockaddr.
bool is_special_purpose(const IpAddress& ip);

// Whether a router may pass on packets to this address. Go: go-sockaddr ForwardingBlacklist.
bool is_forwardable(const IpAddress& ip);

}  // namespace memberlist::net
