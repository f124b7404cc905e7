// Runs one simulation for each random seed in a range (a "band"), and reports broken rules and
// totals.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace memberlist::sim {

// A range that includes both ends. `last` must be less than the largest std::uint64_t.
struct Range {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
};

struct BandOptions {
    Range seeds{1, 20};
    Range nodes{8, 8};
    std::uint64_t ticks = 6'000;
    std::uint64_t jobs = 1;  ///< How many seeds run at the same time.
    /// Adds a malicious member (HostileMember) to the simulation of every seed, not only to one in
    /// five.
    bool is_hostile = false;
    bool runs_joins = false;  ///< Simulates joins (joins/join_run.hpp) instead of the usual chaos.
    bool runs_twice = false;
    bool shows_trace = false;
    bool minimizes = true;
    bool may_be_empty = false;
    /// If a seed fails, also write its minimized scenario to this file; empty for none.
    std::string save_to;
};

// Simulates every seed in `options.seeds`. Returns the exit code: 0 if no rule was broken and every
// counter is above zero, 1 otherwise.
int run_band(const BandOptions& options);

}  // namespace memberlist::sim
