// The texts around the options in the agent's help.
#pragma once

#include "cli/manual.hpp"

namespace memberlist::agent {

tools::Manual agent_manual();

}  // namespace memberlist::agent
