// The part of diagnose() that compares the protocol versions in the members' lists.
#pragma once

#include "doctor/diagnosis.hpp"

namespace memberlist::tools {

// Returns the advice for the members `plain`, which do not run Serf although the others do.
std::string advice_to_use_serf(const std::vector<std::string>& plain);

// Appends findings about live members that run different versions, and about entries of failed or
// left members whose versions make Go nodes refuse to merge a list.
void diagnose_versions(const Observations& seen, std::vector<Finding>& findings);

}  // namespace memberlist::tools
