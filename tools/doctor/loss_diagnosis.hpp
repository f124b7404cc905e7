// The part of diagnose() about lost packets.
//
// The doctor repeats each ping and each dial, so moderate loss does not cause silence. Heavy loss
// can. The other parts of diagnose() call these functions before they name another cause for it.
#pragma once

#include "doctor/diagnosis.hpp"

namespace memberlist::tools {

// Whether the member loses enough of our pings for the finding `loss`.
bool is_lossy(const ObservedMember& member);

// Whether so many packets are lost that a test of this member can get no answer by chance. If so,
// there is a finding `loss`, which says that.
bool loss_explains_silence(const Observations& seen, const ObservedMember& member);

// Appends one finding for all lossy members, because this host's own link may be the cause.
void diagnose_loss(const Observations& seen, std::vector<Finding>& findings);

}  // namespace memberlist::tools
