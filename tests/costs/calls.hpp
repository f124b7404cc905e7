// The ordinary calls, under their names in costs.txt.
#pragma once

#include <map>
#include <string>

#include "trial.hpp"

namespace memberlist::costs {

// Forms the trial's cluster, makes the call, and returns what it has cost.
using Call = Figures (*)(Trial&);

const std::map<std::string, Call>& calls();

}  // namespace memberlist::costs
