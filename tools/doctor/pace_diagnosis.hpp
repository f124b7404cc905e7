// The part of diagnose() about members that are slow.
//
// Silence shows that something was lost only if the member answered other questions promptly at the
// same time. Otherwise, the answer may just be late. The other parts of diagnose() call these
// functions before they blame the network. The finding `slow` names the tests that have no result
// for this reason. A delay that the doctor's own stalls may have caused excuses a silence, too, but
// is not blamed on the member.
#pragma once

#include "doctor/diagnosis.hpp"

namespace memberlist::tools {

// Whether the member has failed to answer in time, although it has answered before or afterwards.
inline bool is_unsteady(const ObservedMember& member) { return member.pace != Pace::steady; }

// Pointers into Observations::members.
using LateMembers = std::set<const ObservedMember*>;

// Returns the members that have answered after a timeout, or much later than the median member. A
// delay that most members share may be that of this host.
LateMembers late_members(const Observations& seen);

// Whether our request for the member's list timed out, and the member is slow enough to explain
// that.
bool pace_explains_stream(const Observations& seen, const ObservedMember& member);

// Whether one of the path's two members is slow enough to explain a failed ping between them.
bool pace_explains_path(const Observations& seen, const ObservedPath& path);

// Returns a caveat to put before the advice about failed paths between the members `ends`, if their
// slowness would explain the failure in a cluster with a short probe timeout. Otherwise, returns an
// empty text.
std::string doubt_about_paths(const Observations& seen, const std::vector<std::string>& ends);

// Returns the names of the tests that are inconclusive because of a delay that may be the doctor's.
std::set<std::string> tests_spoiled_by_stall(const Observations& seen);

// Appends a finding for each member that answered late, or was so slow that a test is inconclusive.
void diagnose_pace(const Observations& seen, std::vector<Finding>& findings);

}  // namespace memberlist::tools
