// Formats the doctor's findings as text for people, and as JSON for programs.
#pragma once

#include "doctor/diagnosis.hpp"

namespace memberlist::tools {

// Returns lines of up to 100 columns: for each finding its severity and problem, then its advice;
// at the end, how many members were asked and how many findings there are. Findings that follow
// each other and have the same advice share it, and of more than nine only eight are shown.
std::vector<std::string> report_lines(const Observations& seen, const std::vector<Finding>& findings);

// Returns one JSON object with all findings, and the counts of members, errors and warnings.
std::string report_json(const Observations& seen, const std::vector<Finding>& findings);

}  // namespace memberlist::tools
