// UnlistedSuspects: the nodes that the other side of a join suspected, and that we did not know.
//
// As in Go (state.go suspectNode), we list such a node only once it has refuted the suspicion. But
// it is a member of the cluster, and may be the only one with a table's entries. Each name comes
// with the time by which its suspicion must have ended. News of its death removes it.
#pragma once

#include <map>
#include <string>

#include "memberlist/time.hpp"

namespace memberlist {

using UnlistedSuspects = std::map<std::string, TimePoint, std::less<>>;

}  // namespace memberlist
