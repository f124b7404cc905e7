// The part of diagnose() that compares the protocol versions in the members' lists.
#pragma once

#include "doctor/diagnosis.hpp"

namespace memberlist::tools {

// Returns the advice for the members `plain`, which do not run Serf although the others do.
std::string advice_to_use_serf(const std::vector<std::string>& plain);

// Appends a finding if the live members run different versions.
void diagnose_versions(const Observations& seen, std::vector<Finding>& findings);

}  // namespace memberlist::tools
