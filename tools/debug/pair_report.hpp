// The lines that `memberlist-debug-codec pcap --pairs` prints, as text or as JSON.
#pragma once

#include "debug/pair_totals.hpp"

namespace memberlist::tools {

// Returns a table of the pairs with troubles, one line for all healthy pairs, and one for the pings
// whose fate is not known.
std::vector<std::string> pair_lines(const std::vector<PairTotal>& pairs);

std::string pair_json_line(const PairTotal& pair);

}  // namespace memberlist::tools
