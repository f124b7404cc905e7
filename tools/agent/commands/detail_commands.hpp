// Commands that show more about the members than `members` does: for the status page, and for
// people who look for the cause of a problem.
#pragma once

#include <vector>

#include "agent/commands/commands.hpp"

namespace memberlist::agent {

std::vector<Command> detail_commands();

}  // namespace memberlist::agent
