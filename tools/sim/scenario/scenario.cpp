#include "sim/scenario/scenario.hpp"

#include <sstream>

#include "sim/scenario/scenario_parser.hpp"

namespace memberlist::sim {

namespace {

constexpr std::string_view dashes = "----";

// Parses the rest of a line such as "chaos seed 17 nodes 9 ticks 6000". The word "hostile" at its
// end adds a hostile member.
RunPlan chaos_plan(Words& words) {
    RunPlan plan;
    const auto field = [&](std::string_view name, std::uint64_t min, std::uint64_t max) {
        if (!words.take_if(name)) words.fail("expected '" + std::string(name) + "'");
        return words.number("its value", min, max);
    };
    plan.seed = field("seed", 0, UINT64_MAX);
    plan.nodes = field("nodes", 2, 10'000);
    plan.ticks = field("ticks", 1, 10'000'000);
    plan.is_hostile = words.take_if("hostile");
    words.end();
    return plan;
}

// Parses one line of a scenario file from above the "----" that precedes the recorded trace.
void parse_line(Scenario& scenario, ScenarioParser& parser, std::size_t line, const std::string& text) {
    Words words(scenario.file, line, text);
    if (words.take_if("chaos")) {
        if (scenario.chaos || scenario.setup.nodes > 0) words.fail("'chaos' must come first and only once");
        scenario.chaos = chaos_plan(words);
    } else if (scenario.chaos && !words.is_over()) {
        scenario.chaos->faults.push_back(parse_fault(words, scenario.chaos->nodes));
    } else {
        parser.statement(line, text);
    }
}

ScenarioResult run_chaos_scenario(const Scenario& scenario) {
    const RunResult run = run_seed(*scenario.chaos);
    ScenarioResult result;
    for (const Finding& finding : run.findings) result.trace.push_back(finding.rule + ": " + finding.text);
    if (run.findings.empty()) {
        result.trace.push_back("all agree after " + duration_text(run.calm_needed) + " of " +
                               duration_text(run.calm_bound));
    } else {
        result.failure = scenario.file + ": a rule was broken: " + result.trace.front();
    }
    return result;
}

struct Failure {
    std::string text;  // empty if nothing failed
    bool is_bad_luck = false;
};

// Runs the scenario's statements in order, and returns the first failure.
Failure run_statements(const Scenario& scenario, ScenarioRunner& runner) {
    const auto where = [&](const Statement& statement) {
        return scenario.file + ":" + std::to_string(statement.line) + ": ";
    };
    for (const Statement& statement : scenario.statements) {
        if (!statement.text.empty()) runner.trace().add_statement(statement.text);
        try {
            statement.run(runner);
        } catch (const Unmet& unmet) {
            return {where(statement) + unmet.what(), statement.needs_luck};
        }
        if (!runner.findings().empty()) {
            const Finding& finding = runner.findings().list().front();
            return {where(statement) + "a rule was broken: " + finding.rule + ": " + finding.text};
        }
    }
    runner.sum_up();
    return {};
}

// Runs the scenario with one random seed after another, as long as a `with-luck` statement fails
// and tries are left. Returns the result of the last try. A broken rule never leads to another try.
ScenarioResult run_until_lucky(const Scenario& scenario) {
    for (ScenarioSetup setup = scenario.setup;; ++setup.seed, --setup.tries) {
        ScenarioRunner runner(setup);
        Failure failure = run_statements(scenario, runner);
        std::vector<std::string> trace = runner.trace().lines();
        runner.end();
        if ((failure.text.empty() || failure.is_bad_luck) && !runner.findings().empty()) {
            const Finding& finding = runner.findings().list().front();
            failure = {scenario.file + ": a rule was broken: " + finding.rule + ": " + finding.text};
        }
        if (!failure.is_bad_luck || setup.tries <= 1)
            return {.trace = std::move(trace), .failure = std::move(failure.text)};
    }
}

}  // namespace

Scenario parse_scenario(const std::string& file, std::string_view text) {
    Scenario scenario;
    scenario.file = file;
    ScenarioParser parser(scenario);
    std::istringstream stream{std::string(text)};
    std::size_t number = 0;
    bool is_head = true;
    for (std::string line; std::getline(stream, line);) {
        ++number;
        const std::string_view content(line.data(), line.find_last_not_of(" \t\r") + 1);
        if (is_head && content == dashes) {
            is_head = false;
            scenario.trace_line = number + 1;
        } else if (is_head) {
            scenario.head += line + "\n";
            parse_line(scenario, parser, number, line);
        } else {
            scenario.trace.emplace_back(content);
        }
    }
    while (!scenario.trace.empty() && scenario.trace.back().empty()) scenario.trace.pop_back();
    if (!scenario.chaos && scenario.statements.empty())
        throw ScenarioError(file + ": contains no statements");
    return scenario;
}

ScenarioResult run_scenario(const Scenario& scenario) {
    ScenarioResult result = scenario.chaos ? run_chaos_scenario(scenario) : run_until_lucky(scenario);
    result.is_broken = !result.failure.empty();
    const bool needs_trace = scenario.trace_line != 0 || !(scenario.has_expectations || scenario.chaos);
    if (!result.is_broken && needs_trace) result.failure = trace_difference(scenario, result.trace);
    return result;
}

std::string trace_difference(const Scenario& scenario, const std::vector<std::string>& trace) {
    if (scenario.trace_line == 0) return scenario.file + ": has no trace yet; record one with --rewrite";
    const auto line = [](const std::vector<std::string>& lines, std::size_t i) {
        return i < lines.size() ? "'" + lines[i] + "'" : std::string("the end of the trace");
    };
    for (std::size_t i = 0; i < std::max(trace.size(), scenario.trace.size()); ++i) {
        const std::string expected = line(scenario.trace, i);
        const std::string found = line(trace, i);
        if (expected == found) continue;
        return scenario.file + ":" + std::to_string(scenario.trace_line + i) + ": expected " + expected +
               ", found " + found;
    }
    return {};
}

std::string with_trace(const Scenario& scenario, const std::vector<std::string>& trace) {
    std::string text = scenario.head + std::string(dashes) + "\n";
    for (const std::string& line : trace) text += line + "\n";
    return text;
}

std::string chaos_scenario(const RunPlan& plan) {
    std::string text = "# " + swarm_of(plan).to_string() + "\nchaos seed " + std::to_string(plan.seed) +
                       " nodes " + std::to_string(plan.nodes) + " ticks " + std::to_string(plan.ticks) +
                       (plan.is_hostile ? " hostile\n" : "\n");
    for (const Fault& fault : plan.faults) text += fault.to_string() + "\n";
    return text;
}

}  // namespace memberlist::sim
