// --config FILE: the agent's options from a file, in TOML. Its keys are the names of the options.
#pragma once

#include <CLI/CLI.hpp>

namespace memberlist::agent {

// `app` must outlive its parsing. An error names the line.
void add_config_file(CLI::App& app);

// Returns the path of the configuration file if it sets the option, or else an empty string.
std::string config_file_with(const CLI::App& app, const CLI::Option& option);

}  // namespace memberlist::agent
