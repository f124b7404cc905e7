// Lets the doctor ask other members' agents over HTTP how many packets their hosts have dropped.
#pragma once

#include <vector>

#include "doctor/observations.hpp"
#include "memberlist/time.hpp"

namespace memberlist::agent {

// Sets `buffer_drops` of each member whose agent answers at `port` of the member's IP address
// within `timeout`. Asks all at once, and reads at most 64 KiB from each.
void ask_agents(std::uint16_t port, Duration timeout, std::vector<tools::ObservedMember>& members);

}  // namespace memberlist::agent
