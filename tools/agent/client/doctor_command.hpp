// memberlist-agent doctor: looks for faults in a running cluster (tools/doctor) and prints them.
#pragma once

namespace memberlist::agent {

bool is_doctor_command(int argc, const char* const* argv);

// Returns the exit code: 0 without findings, 1 if there are only warnings, 2 if there are errors,
// the command line is invalid or the output was lost.
int run_doctor(int argc, const char* const* argv);

}  // namespace memberlist::agent
