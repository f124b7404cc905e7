// The part of diagnose() that compares what the members say about each other.
#pragma once

#include "doctor/diagnosis.hpp"

namespace memberlist::tools {

// Appends findings about different lists of members, names at two addresses and odd incarnations.
// An entry that changed during the check counts as gossip that is still spreading, not as a
// difference.
void diagnose_views(const Observations& seen, std::vector<Finding>& findings);

}  // namespace memberlist::tools
