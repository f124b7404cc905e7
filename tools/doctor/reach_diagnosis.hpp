// The part of diagnose() that finds members that cannot be reached, by the doctor or by each other.
#pragma once

#include "doctor/diagnosis.hpp"

namespace memberlist::tools {

// Appends findings about members that do not answer us, and about packets that get lost between
// members that do.
void diagnose_reach(const Observations& seen, std::vector<Finding>& findings);

}  // namespace memberlist::tools
