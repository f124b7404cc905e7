// Runs the agent as a member of a Serf cluster.
#pragma once

#include "agent/options/options.hpp"

namespace memberlist::agent {

ExitCode run_serf(Options options);

}  // namespace memberlist::agent
