// DisputedMembers: the nodes that the member lists of our joins do not agree to be alive.
//
// The cluster may be split, so no holder of a table can speak for such a node, and it may be the
// only one with some entries. That includes a suspect that we did not know: as in Go (state.go
// suspectNode), we list it only once it has refuted. Each name comes with the time by which a
// suspicion of it must have ended. News of its death removes it.
#pragma once

#include <map>
#include <string>

#include "memberlist/time.hpp"

namespace memberlist {

using DisputedMembers = std::map<std::string, TimePoint, std::less<>>;

}  // namespace memberlist
