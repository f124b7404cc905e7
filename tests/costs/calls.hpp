// The ordinary calls, under their names in costs.txt.
#pragma once

#include <map>
#include <string>

#include "trial.hpp"

namespace memberlist::costs {

// Forms the trial's cluster, makes the call, and returns what it has cost.
using Call = Figures (*)(Trial&);

using Calls = std::map<std::string, Call>;

Calls memberlist_calls();
Calls serf_calls();

}  // namespace memberlist::costs
