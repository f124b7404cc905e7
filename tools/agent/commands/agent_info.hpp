// The agent's status, as `serf info` prints it.
#pragma once

#include <map>
#include <string>

#include "agent/commands/commands.hpp"

namespace memberlist::agent {

// Returns sections such as "serf", with fields such as "members". Requires a Serf node.
std::map<std::string, std::map<std::string, std::string>> agent_info(const Controlled& node);

}  // namespace memberlist::agent
