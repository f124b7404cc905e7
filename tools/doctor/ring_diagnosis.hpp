// The part of diagnose() that finds faults in the hash rings of a cluster that runs Grafana's
// dskit.
#pragma once

#include "doctor/diagnosis.hpp"

namespace memberlist::tools {

void diagnose_rings(const Observations& seen, std::vector<Finding>& findings);

}  // namespace memberlist::tools
