// Finds out where an option was set: the command line, the configuration file, or an environment
// variable.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

namespace memberlist::agent {

// Returns the message for `error`, which says where the user set each of the two options. CLI11's
// own message names command-line flags even if the user typed none.
std::string explain_exclusion(const CLI::App& app, const CLI::ExcludesError& error, int argc,
                              const char* const* argv);

// Returns the message for `error`. If it is about a value from the environment, it names the
// variable instead of the option.
std::string explain_value(const CLI::App& app, const CLI::ParseError& error, int argc,
                          const char* const* argv);

}  // namespace memberlist::agent
