// The part of diagnose() about members that answer the doctor, but not each other.
#pragma once

#include "doctor/diagnosis.hpp"

namespace memberlist::tools {

// Appends findings about packets that get lost between members, in one direction or in both.
void diagnose_paths(const Observations& seen, std::vector<Finding>& findings);

}  // namespace memberlist::tools
