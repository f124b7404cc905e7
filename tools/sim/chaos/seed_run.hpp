// A seed run is one simulation that follows from one random seed. A cluster starts, shows that
// gossip works (smoke_phase.hpp), suffers random faults (the "chaos"), and must recover once the
// faults have ended (the "calm").
//
// A run is a pure function of its RunPlan, which follows from the seed and the numbers of nodes and
// ticks: equal plans end with equal hashes of all effects. The seed picks the configuration (Swarm)
// and the faults (fault_plan.hpp). The Auditor checks every rule at every step. In the calm, all
// nodes must agree within a bound that follows from the configuration (convergence_bound.hpp).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/chaos/fault_injector.hpp"
#include "sim/chaos/fault_plan.hpp"
#include "sim/chaos/hostile_member.hpp"
#include "sim/chaos/smoke_phase.hpp"
#include "sim/chaos/swarm.hpp"
#include "sim/checkers/findings.hpp"
#include "sim/cluster/auditor.hpp"
#include "testing/world/network.hpp"

namespace memberlist::sim {

inline constexpr Duration tick = 10ms;

struct RunPlan {
    std::uint64_t seed = 1;
    std::size_t nodes = 8;
    std::uint64_t ticks = 6'000;  ///< How long faults are injected, in ticks of 10 ms.
    std::vector<Fault> faults;
    /// Whether a malicious member attacks the nodes while faults are injected (hostile_member.hpp).
    bool is_hostile = false;

    // Derives a plan from `seed`: picks the faults, and whether there is a hostile member.
    static RunPlan of(std::uint64_t seed, std::size_t nodes, std::uint64_t ticks);
};

// The configuration of the cluster, which follows from the seed and the number of nodes.
Swarm swarm_of(const RunPlan& plan);

struct RunResult {
    std::vector<Finding> findings;  ///< Empty if no rule was broken.
    std::uint64_t hash = 0;
    std::uint64_t events = 0;
    Duration calm_needed{};  ///< The time from the end of the faults until all nodes agreed.
    Duration calm_bound{};
    NetworkCounters network;
    StreamCounters streams;
    ProtocolCounters protocol;
    SmokeResult smoke;
    FaultCounters faults;
    HostileCounters hostile;
    // Only run_joins() (joins/join_run.hpp) fills the following two fields.
    /// How often each outcome of a join occurred.
    std::map<std::string, std::uint64_t> join_counts;
    std::string join_trace;
};

RunResult run_seed(const RunPlan& plan);

// Returns the plan with the shortest list of faults found that still breaks `rule`. Runs the plan
// up to `runs_max` times.
RunPlan minimize(const RunPlan& plan, std::string_view rule, std::size_t runs_max);

}  // namespace memberlist::sim
