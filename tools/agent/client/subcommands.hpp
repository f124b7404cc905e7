// Makes each row of the command table a subcommand: memberlist-agent COMMAND.
#pragma once

#include <CLI/CLI.hpp>
#include <functional>

#include "agent/system/output.hpp"

namespace memberlist::agent {

// Adds a subcommand for each command, with its topic as the group. Once one is chosen, the options
// of `app` read no environment variable, and those before the command count as the command's own.
//
// After parsing, call the result if `app` has a subcommand. It returns 0, 1 if the agent refuses or
// cannot be reached, or 2 for a bad command line; `doctor` has codes of its own.
std::function<ExitCode()> add_subcommands(CLI::App& app);

// The exit code if the help of the chosen command cannot be written.
ExitCode code_for_lost_output(const CLI::App& app);

}  // namespace memberlist::agent
