// The part of diagnose() about who answers whom.
#pragma once

#include "doctor/diagnosis.hpp"

namespace memberlist::tools {

// Appends findings about members that do not answer us, and about packets that get lost between
// members that do.
void diagnose_reach(const Observations& seen, std::vector<Finding>& findings);

}  // namespace memberlist::tools
