// The joins that Serf begins by itself, which are neither announced nor refused during a leave.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "serf/running_serf.hpp"

namespace memberlist::serf {

// Returns the seed text with which to join the member of this name and address.
std::string seed_of(const CoreConfig& config, const std::string& name, const std::string& address);

void start_own_join(const Memberlist& node, std::vector<std::string> seeds, Completion<JoinSummary> done);

// Call it when most members know `claimant` by our name. Anybody can make them believe in a node
// that does not exist, so NameLost follows only if that node answers to the name.
void ask_claimant(const std::shared_ptr<RunningSerf>& serf, const Member& claimant);

}  // namespace memberlist::serf
