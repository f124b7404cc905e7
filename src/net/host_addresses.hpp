// The IP addresses of this host, as the system lists them.
#pragma once

#include <string>
#include <vector>

#include "memberlist/address.hpp"

namespace memberlist::net {

struct HostAddress {
    std::string interface;  ///< Such as "eth0".
    IpAddress ip;
    unsigned prefix_bits = 0;  ///< The prefix length of the address's network.
};

// The addresses of all interfaces that are up, without link-local ones. Empty if the system lists
// none. `needs_carrier` also leaves out interfaces without a link, such as a bridge before its
// first container starts.
std::vector<HostAddress> host_addresses(bool needs_carrier = true);

// Formats the addresses like "10.0.0.5 (eth0), 127.0.0.1 (lo)".
std::string to_string(const std::vector<HostAddress>& addresses);

// The interface that packets to the Internet would leave by; empty if there is no such route. Sends
// nothing.
std::string default_interface();

}  // namespace memberlist::net
