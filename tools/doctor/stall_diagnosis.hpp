// The part of diagnose() about stalls of the doctor's own process.
//
// While the doctor does not run, its connections time out. The other parts of diagnose() call these
// functions before they blame a node for a timeout. Silence over UDP remains evidence, because
// answers wait in our socket, unless the member shares our host.
#pragma once

#include "doctor/diagnosis.hpp"

namespace memberlist::tools {

// Whether the doctor has stalled for as long as makes a member slow.
bool has_stalled(const Observations& seen);

// Whether an exchange over TCP with this outcome may have failed only because the doctor stalled.
bool stall_explains(const Observations& seen, StreamAnswer answer);

// Whether the member runs on this host, so that an overload which has stalled us has stalled it,
// too. A starved Go node may answer connections while it answers no packet in time. That looks like
// a firewall which blocks UDP.
bool shares_stall(const Observations& seen, const ObservedMember& member);

// Whether the member may have answered no ping only because it shares our stall, or because our
// pings go over streams.
bool stall_explains_pings(const Observations& seen, const ObservedMember& member);

// Appends the finding `doctor-stalled` if the doctor has stalled, or if a shorter stall has left
// the tests `untested` without a result. The finding names no member.
void diagnose_stall(const Observations& seen, std::set<std::string> untested, std::vector<Finding>& findings);

}  // namespace memberlist::tools
