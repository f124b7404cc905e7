// Combines the sources of the options: the command line, configuration files and environment
// variables. Remembers where each was set, so that errors can say so.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

#include "agent/options/options.hpp"

namespace memberlist::agent {

// Adds --config and what Serf's configuration needs. Call it before the other options are added:
// CLI11 runs the callbacks in that order, and these give the others their values.
void add_config_file(CLI::App& app);

// Whether --require-node-names is on, for the options that are read before it.
bool requires_node_names(const CLI::App& app);

// Sets `options.sources`, and applies --iface. Call it when the other options are complete.
// Error: `invalid_argument`.
Result<void> complete_sources(const CLI::App& app, Options& options);

// Reads the files again. Of the result, only the tags, the handlers and the log level are set.
// Error: `invalid_argument`.
Result<Options> reread_config(const ConfigSources& sources);

// Returns the message for `error`, which says where the user set each of the two options. CLI11's
// own message names command-line flags even if the user typed none.
std::string explain_exclusion(const CLI::App& app, const CLI::ExcludesError& error, int argc,
                              const char* const* argv);

// Returns the message for `error`. If it is about a value from a file or the environment, it names
// the key or the variable instead of the option.
std::string explain_value(const CLI::App& app, const CLI::ParseError& error, int argc,
                          const char* const* argv);

}  // namespace memberlist::agent
