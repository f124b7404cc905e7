// Runs the agent, with or without --serf, until there is a reason to stop.
#pragma once

#include "agent/options/options.hpp"

namespace memberlist::agent {

// Call it before any thread starts, but after block_user_signals().
ExitCode run_agent(Options options);

}  // namespace memberlist::agent
