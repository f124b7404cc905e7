// Findings about the hash rings of a dskit cluster.
#pragma once

#include "doctor/diagnosis.hpp"

namespace memberlist::tools {

void diagnose_rings(const Observations& seen, std::vector<Finding>& findings);

}  // namespace memberlist::tools
