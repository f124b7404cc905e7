// memberlist-agent doctor: looks for faults in a running cluster (tools/doctor) and prints them.
#pragma once

#include <functional>

namespace CLI {  // NOLINT(readability-identifier-naming): not ours
class App;
}  // namespace CLI

namespace memberlist::agent {

// Adds the doctor's options and manual to `subcommand`. If the parser chooses the subcommand, call
// the returned function while the parser still exists. The function runs the doctor and returns the
// exit code: 0 without findings, 1 if there are only warnings, 2 if there are errors, no agent
// answers or the output was lost.
std::function<int()> add_doctor_command(CLI::App& subcommand);

}  // namespace memberlist::agent
