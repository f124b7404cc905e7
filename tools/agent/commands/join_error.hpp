// The error text of a failed join, the same as Serf's, because clients of the RPC search for it.
#pragma once

#include <string>
#include <vector>

#include "memberlist/event.hpp"

namespace memberlist::agent {

// Returns the error text for a join of `seeds`, which are spelled as the client gave them, or an
// empty string if any seed was joined.
std::string join_error(const std::vector<std::string>& seeds, const SeedsTried& tried);

}  // namespace memberlist::agent
