// Tells the Consul component whether gossip has news about Consul's servers, so that its threads
// need not search the members again and again.
//
// Not a public interface. The function is exported only because Serf is a library of its own.
#pragma once

#include <cstdint>

#include "memberlist/export.hpp"

namespace memberlist::serf {

class Serf;

// Returns a number that grows whenever a member whose tag "role" is "consul" appears, changes or is
// forgotten. Any thread may call it.
MEMBERLIST_API std::uint64_t count_server_changes(const Serf& node);

}  // namespace memberlist::serf
