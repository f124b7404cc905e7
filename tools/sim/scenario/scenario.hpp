// Scenario: a text file that describes an outage and what must follow from it.
//
//   nodes 5                          # named a to e
//   join all
//   run until mesh within 10s
//   crash e
//   run until e dead within 30s
//   expect a sees e dead
//   expect all report e joined failed
//
// A line of dashes and a recorded trace may follow. Running the scenario must then produce exactly
// that trace, which changes whenever the code draws another random number. A scenario may instead
// list the faults of a randomized simulation, as sim-run prints them for a seed that broke a rule.
// README.md lists the verbs.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/chaos/seed_run.hpp"
#include "sim/scenario/scenario_words.hpp"

namespace memberlist::sim {

class ScenarioRunner;

// The settings of a scenario, which precede all statements.
struct ScenarioSetup {
    std::uint64_t seed = 1;
    /// How many random seeds, from `seed` on, may be tried until all `with-luck` statements hold.
    std::uint64_t tries = 1;
    std::size_t nodes = 0;
    core::SwimConfig swim{};
    std::optional<std::uint8_t> key{};  ///< The initial key of all nodes; absent for plain text.
};

struct Statement {
    std::size_t line = 0;
    std::string text;  ///< The statement as it appears in the trace; empty if it is not traced.
    std::function<void(ScenarioRunner&)> run;
    /// Set by `with-luck`: if this statement fails, the scenario is tried again with the next seed.
    bool needs_luck = false;
};

struct Scenario {
    std::string file;
    ScenarioSetup setup;
    std::vector<Statement> statements;
    bool has_expectations = false;
    /// If present, this planned simulation runs instead of `setup` and `statements`.
    std::optional<RunPlan> chaos;

    std::string head;                ///< The file's lines above the "----", unchanged.
    std::vector<std::string> trace;  ///< The expected trace.
    /// The line of the file at which `trace` begins; 0 if there is no trace.
    std::size_t trace_line = 0;
};

// Parses `text`, the contents of the scenario file `file`. Throws ScenarioError, which names file
// and line.
Scenario parse_scenario(const std::string& file, std::string_view text);

struct ScenarioResult {
    std::vector<std::string> trace;
    // The first failure, with file and line: a broken rule, a failed expectation or a difference
    // from the expected trace. Empty if there was none.
    std::string failure;
    bool is_broken =
        false;  ///< A rule was broken or an expectation failed, so the trace must not be recorded.
};

// Runs the scenario. Failures are reported in the result, never thrown.
ScenarioResult run_scenario(const Scenario& scenario);

// Describes the first difference from the expected trace, such as "crash.txt:12: expected 'x',
// found 'y'". Empty if there is none.
std::string trace_difference(const Scenario& scenario, const std::vector<std::string>& trace);

// The text of the scenario file with `trace` in place of its own.
std::string with_trace(const Scenario& scenario, const std::vector<std::string>& trace);

// Formats the faults in `plan` as the text of a scenario file, without a trace.
std::string chaos_scenario(const RunPlan& plan);

}  // namespace memberlist::sim
