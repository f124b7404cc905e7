// Defines the experiments ("runs") on large clusters that docs/internals/benchmarks.md reports.
// Each disturbs a cluster, then waits until all nodes agree on the members again.
#pragma once

#include <limits>
#include <optional>
#include <span>
#include <string_view>

#include "base/function_ref.hpp"
#include "sim/experiments/large_cluster.hpp"

namespace memberlist::sim::scale {

// A result of Run::false_deaths_max that means "no limit". In a partition, for example, nodes
// cannot avoid declaring running members dead.
inline constexpr std::uint64_t any_number = std::numeric_limits<std::uint64_t>::max();

struct Run {
    const char* name;
    const char* what;  ///< A short description of the disturbance, for printed results.
    /// How long the cluster may take to settle once nothing disturbs it any more.
    Duration bound;
    /// How often nodes may declare a running member dead, in a cluster of `nodes`.
    std::uint64_t (*false_deaths_max)(std::size_t nodes);
    void (*disturb)(LargeCluster& cluster);
    /// Whether the run begins with no node running, instead of with a converged cluster.
    bool starts_all = false;
};

std::span<const Run> all_runs();
// Returns the experiment with this name, or null if there is none.
const Run* find_run(std::string_view name);

struct Outcome {
    Duration disturbed{};  ///< How long the cluster was disturbed.
    /// How long the cluster took to settle after the disturbance; absent if it did not settle
    /// before we gave up.
    std::optional<Duration> settled;
    std::uint64_t false_deaths = 0;  ///< How often a node declared a running member dead.
    std::uint64_t bytes = 0;         ///< The bytes that all nodes sent.
    /// Whether the cluster settled within Run::bound, without too many false deaths.
    bool is_met = false;
};

// Disturbs `cluster` as `run` says, and waits until it has settled. Calls `on_calm` when the
// disturbance has ended, before the nodes' member tables are compared.
Outcome carry_out(const Run& run, LargeCluster& cluster, FunctionRef<void()> on_calm);

}  // namespace memberlist::sim::scale
