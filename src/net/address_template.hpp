// Picks a host address from one of the three go-sockaddr templates that Consul configurations
// usually contain. Each is recognized as a whole, so this is no template engine.
#pragma once

#include <iosfwd>
#include <string>
#include <string_view>
#include <vector>

#include "memberlist/result.hpp"
#include "net/host_addresses.hpp"

namespace memberlist::net {

// Returns those of `addresses` that fit the template, with Go's choice first. `routed`: the
// interface of the default route. Error: `invalid_argument`, which says what to write.
Result<std::vector<HostAddress>> apply_template(std::string_view text, std::vector<HostAddress> addresses,
                                                const std::string& routed);

// The device of the first default route in a table such as Linux's /proc/net/route; empty if there
// is none. Go reads that table, too, so a VPN that diverts the traffic does not change its choice.
std::string default_device_in(std::istream& routes);

}  // namespace memberlist::net
