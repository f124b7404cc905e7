// The part of diagnose() about members that are slow.
//
// Silence shows that something was lost only if the member answered other questions promptly at the
// same time. Otherwise, the answer may just be late. The other parts ask here before they blame the
// network, and what they then leave out is named in the finding `slow`.
#pragma once

#include "doctor/diagnosis.hpp"

namespace memberlist::tools {

// Whether the member has failed to answer in time, although it has answered before or afterwards.
inline bool is_unsteady(const ObservedMember& member) { return member.pace != Pace::steady; }

// Whether the member gave no list, and its pace is reason enough for that.
bool pace_explains_stream(const Observations& seen, const ObservedMember& member);

// Whether the pace of one of its ends is reason enough for a path to fail.
bool pace_explains_path(const Observations& seen, const ObservedPath& path);

// Sentences that go before the advice about failed paths between these members, if their pace would
// explain the failure in a cluster with a short probe timeout. Otherwise, the text is empty.
std::string doubt_about_paths(const Observations& seen, const std::vector<std::string>& ends);

// Appends a finding for each member that answered late, or whose pace kept a test from a result.
void diagnose_pace(const Observations& seen, std::vector<Finding>& findings);

}  // namespace memberlist::tools
