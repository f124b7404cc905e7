// The three templates of go-sockaddr that configurations of Consul usually have. They are
// recognized as a whole, so this is no template engine.
#pragma once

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

}  // namespace memberlist::net
