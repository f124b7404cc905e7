// memberlist-agent doctor: looks for faults in a running cluster (tools/doctor) and prints them.
#pragma once

#include <CLI/CLI.hpp>
#include <functional>

namespace memberlist::agent {

// Adds the options and the manual. Call the result if the subcommand was chosen. It returns the
// exit code: 0 without findings, 1 if there are only warnings, 2 if there are errors or the output
// was lost.
std::function<int()> add_doctor_command(CLI::App& subcommand);

}  // namespace memberlist::agent
