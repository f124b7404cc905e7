// DisputedMembers: the nodes about which the member lists that we received while joining disagree:
// not all of these lists show the node as alive.
//
// The cluster may be split, so no other member that holds a replicated table can answer for such a
// node, and the node may be the only one that has some entries. A suspect that we did not know
// before is disputed, too: as in Go (state.go suspectNode), we list it only once it has refuted the
// suspicion. Each name maps to the time by which a suspicion of that node must have ended. A name
// is removed when we learn of the node's death.
#pragma once

#include <map>
#include <string>

#include "memberlist/time.hpp"

namespace memberlist {

using DisputedMembers = std::map<std::string, TimePoint, std::less<>>;

}  // namespace memberlist
