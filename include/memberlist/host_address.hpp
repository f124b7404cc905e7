// host_address(): chooses one of this host's addresses by a rule, for hosts whose address is not
// known when their configuration is written.
//
//   config.advertise = SocketAddress{.ip = host_address("cidr:10.0.0.0/8").value()};
#pragma once

#include <string_view>

#include "memberlist/address.hpp"
#include "memberlist/export.hpp"
#include "memberlist/result.hpp"

namespace memberlist {

// Returns the first address that matches `rule`, IPv4 before IPv6:
// - "interface:eth0": an address of this network interface;
// - "cidr:10.0.0.0/8": an address in this network.
//
// It also takes these templates of Consul's `bind_addr` and `advertise_addr`, and no others:
// - `{{ GetPrivateIP }}`: a private address, if possible on the interface of the default route;
// - `{{ GetInterfaceIP "eth0" }}`, with the whole name of an interface, and not a pattern;
// - `{{ GetPrivateInterfaces | include "network" "10.0.0.0/8" | attr "address" }}`, and the same
//   with `GetAllInterfaces`.
//
// Ignores link-local addresses, and interfaces that are down. Thread-safe. Errors:
// - `invalid_argument`: the rule has none of these forms, or no address matches. In the latter
//   case, the detail lists the host's addresses.
//
// Go: go-sockaddr.
MEMBERLIST_API Result<IpAddress> host_address(std::string_view rule);

}  // namespace memberlist
