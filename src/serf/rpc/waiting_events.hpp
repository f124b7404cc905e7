// Saves the user events that wait for gossip when the agent stops without a leave, as for a
// restart. Go's agent holds no event back, so such a stop must not lose what Go would have sent.
//
// Not a public interface, and not exported: the agent links the static library.
#pragma once

#include "memberlist/result.hpp"

namespace memberlist::serf {

class Serf;

// Gives our events to some members in a push/pull, as many as Serf's state holds. Returns at once
// if each has reached another member, and otherwise within `broadcast_timeout`. Fails if no member
// took them. Call shutdown() next, which warns of those that still wait.
Result<void> hand_over_waiting_events(Serf& node);

}  // namespace memberlist::serf
