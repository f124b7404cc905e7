// A join run is a randomized simulation of joining. Nodes look for each other through proxies, load
// balancers and seeds that refuse them, while applications join, cancel and leave, and processes
// restart.
//
// Such a cluster need not form by itself, so the initial checks of an ordinary simulation
// (chaos/seed_run.hpp) do not apply. When the faults end, a simulated operator repairs all nodes
// and joins them to the first node. Then they must agree on the members, and all must be ready. The
// Auditor and the JoinChecker see every step.
#pragma once

#include "sim/chaos/seed_run.hpp"

namespace memberlist::sim {

// Simulates one join run. The result is a pure function of the plan's seed, nodes and ticks; the
// plan's faults and hostile member are ignored. With `keeps_trace`, RunResult::join_trace has every
// call, result and log line.
RunResult run_joins(const RunPlan& plan, bool keeps_trace = false);

}  // namespace memberlist::sim
