// Tells the Consul component whether the members that are Consul servers have changed, so that its
// threads need not search the member list again and again.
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
