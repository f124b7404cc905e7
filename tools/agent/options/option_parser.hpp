// Registers the agent's options with the library CLI11, which splits the command line into flags
// and values, and prints the help. The values are interpreted without CLI11: see
// option_sources.hpp.
#pragma once

#include <functional>
#include <optional>
#include <variant>

#include "agent/options/options.hpp"
#include "cli/manual.hpp"

namespace memberlist::agent {

// Builds the Options from arguments that parse_arguments() has accepted. Error: `invalid_argument`.
using OptionsReader = std::function<Result<Options>(int argc, const char* const* argv)>;

// Adds the options for running an agent to `app`, which must outlive the returned function.
OptionsReader add_agent_options(CLI::App& app);

// Returns an exit code if the program is to end. Help and version go to standard output. An error
// goes to standard error as one line that names the flag and its allowed values.
std::optional<ExitCode> parse_arguments(CLI::App& app, int argc, const char* const* argv);

// Combines add_agent_options() and parse_arguments(), for a command line without a subcommand.
std::variant<Options, ExitCode> parse_command_line(int argc, const char* const* argv,
                                                   const tools::Manual& manual = {});

}  // namespace memberlist::agent
