// Measures how large simulated clusters behave, and what simulating them costs.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace memberlist::sim {

struct MeasureOptions {
    std::size_t nodes = 0;
    std::vector<std::string> runs{"quiet"};
    /// The program stops when it has run for this long.
    std::uint64_t minutes = 60;
    /// The program stops when it takes this much memory, and does not begin if it would.
    std::uint64_t gigabytes = 16;
    /// Saves memory with no compression and shorter queues (scale::Settings::lean).
    bool is_lean = false;
    /// Prints a JSON object per run instead of a sentence.
    bool prints_json = false;
};

// The names of the experiments (experiments/runs.hpp), in the order in which measure() runs them.
std::vector<std::string> measured_runs();
// Returns help text with a line for each experiment: its name, and what happens in it.
std::string describe_runs();

// Carries out the experiments in `options.runs` one after the other, in one cluster at LAN
// settings, and prints each result as soon as it is known. Progress goes to standard error. Returns
// the exit code: 1 if an experiment exceeded its limits or was stopped, 2 if there is too little
// memory to begin.
int measure(const MeasureOptions& options);

}  // namespace memberlist::sim
