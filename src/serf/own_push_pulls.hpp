// The push/pulls that Serf begins by itself, which are neither announced nor refused in a leave.
#pragma once

#include <memory>
#include <vector>

#include "serf/running_serf.hpp"

namespace memberlist::serf {

void join_on_our_own(RunningSerf& serf, const std::vector<SnapshotMember>& members,
                     Completion<JoinSummary> done);
void share_state(const std::shared_ptr<RunningSerf>& serf, const ShareState& round);

// Call it when most members know `claimant` by our name. Anybody can make them believe in a node
// that does not exist, so NameLost follows only if that node answers to the name.
void ask_claimant(const std::shared_ptr<RunningSerf>& serf, const Member& claimant);

}  // namespace memberlist::serf
