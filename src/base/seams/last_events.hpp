// How an agent that stops without a leave saves its last user events.
//
// Not a public interface, and not exported: the agent links the static library.
#pragma once

#include "memberlist/time.hpp"

namespace memberlist::serf {

class Serf;

// Gives members the user events that only this node may have, as the end of its last handle does,
// but waits for up to `limit`. Warns if no member took them. Call shutdown() next.
void hand_over_last_events(const Serf& node, Duration limit);

}  // namespace memberlist::serf
