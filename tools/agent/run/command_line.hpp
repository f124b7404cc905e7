// Reads the command line of memberlist-agent.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "agent/options/options.hpp"

namespace memberlist::agent {

// Runs the command, if there is one. Otherwise returns the options for an agent, and frees the
// parser.
std::variant<Options, ExitCode> follow_command_line(const std::vector<std::string>& typed);

}  // namespace memberlist::agent
