// The runs of docs/internals/benchmarks.md: each disturbs a large cluster, then waits until it has
// settled.
#pragma once

#include <limits>
#include <optional>
#include <span>
#include <string_view>

#include "base/function_ref.hpp"
#include "sim/experiments/large_cluster.hpp"

namespace memberlist::sim::scale {

// No limit: in a partition, nodes must take running members for dead.
inline constexpr std::uint64_t any_number = std::numeric_limits<std::uint64_t>::max();

struct Run {
    const char* name;
    const char* what;  ///< What happens, as a clause for tables.
    /// How long the cluster may take to settle once nothing disturbs it any more.
    Duration bound;
    /// How often nodes may declare a running member dead, in a cluster of `nodes`.
    std::uint64_t (*false_deaths_max)(std::size_t nodes);
    void (*disturb)(LargeCluster& cluster);
    /// Whether the run begins with no node running, instead of with a converged cluster.
    bool starts_all = false;
};

std::span<const Run> all_runs();
// Null if there is no such run.
const Run* find_run(std::string_view name);

struct Outcome {
    Duration disturbed{};             ///< How long the cluster was disturbed.
    std::optional<Duration> settled;  ///< How long it took to settle after that; absent: too long.
    std::uint64_t false_deaths = 0;   ///< How often a node declared a running member dead.
    std::uint64_t bytes = 0;          ///< What all nodes sent.
    bool is_met = false;              ///< The run has kept its bound.
};

// Calls `on_calm` when nothing disturbs the cluster any more, before it compares all tables.
Outcome carry_out(const Run& run, LargeCluster& cluster, FunctionRef<void()> on_calm);

}  // namespace memberlist::sim::scale
