// sim-run: runs the simulator on a range of random seeds or on scenario files, measures large
// clusters, or estimates the traffic and timing of a cluster.
//
// Exit code: 0 if all is in order, 1 if a rule was broken, a counter stayed at zero, a trace
// differs or a large cluster did not settle in time, 2 if the command line or a scenario file is
// malformed.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iomanip>
#include <iostream>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <thread>

#include "band.hpp"
#include "cli/command_line.hpp"
#include "cli/parser.hpp"
#include "files/small_file.hpp"
#include "files/write_back.hpp"
#include "measure.hpp"
#include "progress.hpp"
#include "sim/experiments/sizing.hpp"
#include "sim/scenario/scenario.hpp"

namespace {

using namespace memberlist;
using namespace memberlist::sim;
using tools::NumberRange;

constexpr const char* program = "sim-run";
// Far below the largest std::uint64_t, so that loops over seeds cannot overflow.
constexpr NumberRange seeds_allowed{0, 1'000'000'000'000'000'000};
constexpr NumberRange nodes_allowed{2, 10'000};
constexpr NumberRange ticks_allowed{1, 10'000'000};
constexpr NumberRange jobs_allowed{1, 256};
constexpr NumberRange measured_allowed{2, 20'000};
constexpr NumberRange sized_allowed{2, 100'000};
constexpr NumberRange minutes_allowed{1, 10'000};
constexpr NumberRange gigabytes_allowed{1, 10'000};

struct Options {
    std::optional<std::uint64_t> measured_nodes;
    MeasureOptions measure;
    std::optional<std::uint64_t> sized_nodes;
    std::string profile = "lan";
    bool prints_json = false;
    std::vector<std::string> scenarios;
    bool rewrites = false;
    BandOptions band;
};

// --- sizing --------------------------------------------------------------------------------------

const std::map<std::string, scale::Profile> profiles{
    {"lan", scale::Profile::lan}, {"wan", scale::Profile::wan}, {"local", scale::Profile::local}};

// The names of the timing profiles, as on the command line.
std::vector<std::string> sizing_profiles() {
    std::vector<std::string> names;
    names.reserve(std::size(profiles));
    for (const auto& entry : profiles) names.push_back(entry.first);
    return names;
}

// Prints the estimates for a cluster of `nodes`, as a table or, with `prints_json`, as a JSON
// object. Returns the exit code, which is 0.
int print_sizing(std::size_t nodes, const std::string& profile, bool prints_json) {
    const scale::Sizing sizing = scale::expected_sizing(nodes, profiles.at(profile));
    const double bytes = sizing.probe_bytes + sizing.exchange_bytes;
    if (prints_json) {
        std::cout << nlohmann::json{{"nodes", nodes},
                                    {"profile", profile},
                                    {"probe_bytes", sizing.probe_bytes},
                                    {"exchange_bytes", sizing.exchange_bytes},
                                    {"exchange_interval", to_seconds(sizing.exchange_interval)},
                                    {"detection", to_seconds(sizing.detection)},
                                    {"spread", to_seconds(sizing.spread)},
                                    {"table_bytes", sizing.table_bytes}}
                  << "\n";
        return 0;
    }
    std::cout << std::fixed << std::setprecision(0) << "A cluster of " << nodes << " nodes with " << profile
              << " timing, when it is quiet:\n"
              << "  each node sends     " << bytes << " bytes per second (probes " << sizing.probe_bytes
              << ", push/pulls " << sizing.exchange_bytes << "), and receives as many\n"
              << "  it begins a push/pull every " << to_seconds(sizing.exchange_interval) << " s\n"
              << "  its member table    " << static_cast<double>(sizing.table_bytes) / 1000 << " kB\n"
              << std::setprecision(1) << "If a node crashes:\n"
              << "  declared dead after " << to_seconds(sizing.detection) << " s, on average\n"
              << "  known to all after  " << to_seconds(sizing.spread) << " s more\n";
    return 0;
}

// --- scenarios -----------------------------------------------------------------------------------

namespace fs = std::filesystem;

std::vector<std::string> files_of(const std::vector<std::string>& paths) {
    std::vector<std::string> files;
    for (const std::string& path : paths) {
        std::error_code ignored;
        if (!fs::is_directory(path, ignored)) {
            files.push_back(path);
            continue;
        }
        const auto first = files.size();
        for (const auto& entry : fs::directory_iterator(path, ignored)) {
            if (entry.path().extension() == ".txt") {
                files.push_back(entry.path().string());
            } else {
                std::cerr << "sim-run: " << entry.path().string() << " is skipped: scenarios end in .txt\n";
            }
        }
        std::sort(files.begin() + static_cast<std::ptrdiff_t>(first), files.end());
    }
    return files;
}

std::string read(const std::string& file) {
    auto text = read_text_file(file);
    if (!text) throw ScenarioError(file + ": " + text.error().message());
    return std::move(*text);
}

// Runs one scenario file, and returns the text of its failure, or an empty string. If a rule was
// broken or an expectation was not met, prints the trace, and does not write it to the file even
// with `rewrites`.
std::string run_file(const std::string& file, bool rewrites) {
    const Scenario scenario = parse_scenario(file, read(file));
    const ScenarioResult result = run_scenario(scenario);
    if (result.is_broken) {
        for (const std::string& line : result.trace) std::cout << line << "\n";
    }
    const bool differs = !trace_difference(scenario, result.trace).empty();
    if (!rewrites || result.is_broken || !differs) return result.failure;
    if (const auto written = write_back(file, with_trace(scenario, result.trace)); !written)
        throw ScenarioError(written.error().message());
    std::cout << "rewritten  " << file << "\n";
    return {};
}

// Runs each file, or each .txt file of a folder, and compares the trace if the file has one.
// With `rewrites`, records the new trace instead. Returns the exit code: 0 if all are as expected,
// 1 if a rule was broken or a trace differs, 2 if a file cannot be read or parsed.
int run_scenarios(const std::vector<std::string>& paths, bool rewrites) {
    const auto files = files_of(paths);
    int worst = files.empty() ? 2 : 0;
    if (files.empty()) std::cerr << "sim-run: no scenario found\n";
    for (const std::string& file : files) {
        try {
            const std::string failure = run_file(file, rewrites);
            std::cout << (failure.empty() ? "as expected  " + file : failure) << "\n";
            if (!failure.empty()) worst = std::max(worst, 1);
        } catch (const ScenarioError& error) {
            std::cerr << error.what() << "\n";
            worst = 2;
        }
    }
    return worst;
}

// --- the command line ----------------------------------------------------------------------------

// Parses "A" or "A..B", without any other characters.
Result<Range> parse_range(const std::string& text, NumberRange allowed) {
    const auto dots = text.find("..");
    const auto first = allowed.parse(text.substr(0, dots));
    const auto last = dots == std::string::npos ? first : allowed.parse(text.substr(dots + 2));
    if (first && last && *first <= *last) return Range{*first, *last};
    return Error{Errc::invalid_argument, "must be A or A..B with A <= B, each " + allowed.to_string()};
}

// Checks now that the file can be written, so that the error does not come after hours of
// simulation.
Result<std::string> parse_file_to_write(const std::string& path) {
    std::error_code unknown;
    const bool was_there = std::filesystem::exists(path, unknown) || unknown;
    if (!std::ofstream(path, std::ios::app)) {
        return Error{Errc::invalid_argument, "must be a file that can be written: " + path};
    }
    if (!was_there) std::filesystem::remove(path, unknown);
    return path;
}

CLI::Option* add_range(CLI::App& app, const std::string& name, NumberRange allowed, Range& range,
                       const std::string& help) {
    return tools::add_parsed(
        app, name, "A|A..B", [allowed](const std::string& text) { return parse_range(text, allowed); },
        [&range](Range parsed) { range = parsed; }, help + "; " + allowed.to_string());
}

CLI::Option* add_measure_options(CLI::App& app, Options& options) {
    MeasureOptions& measure = options.measure;
    CLI::Option* const measured = tools::add_number(
        app, "--measure", "N", measured_allowed,
        [&options](std::uint64_t nodes) { options.measured_nodes = nodes; },
        "instead of running seeds, measure how a cluster of this many nodes behaves, and what it costs");
    app.add_option("--run", measure.runs, "with --measure, what happens (default: quiet):" + describe_runs())
        ->type_name("NAME...")
        ->needs(measured)
        ->check(CLI::IsMember(measured_runs()));
    tools::add_number(
        app, "--minutes", "N", minutes_allowed, [&measure](std::uint64_t n) { measure.minutes = n; },
        "with --measure, stop after this time (default: " + std::to_string(measure.minutes) + ")")
        ->needs(measured);
    tools::add_number(
        app, "--gigabytes", "N", gigabytes_allowed, [&measure](std::uint64_t n) { measure.gigabytes = n; },
        "with --measure, stop at this much memory (default: " + std::to_string(measure.gigabytes) + ")")
        ->needs(measured);
    app.add_flag("--lean", measure.is_lean,
                 "with --measure, save memory and time: no compression, fewer broadcasts and lost members")
        ->needs(measured);
    return measured;
}

CLI::Option* add_sizing_options(CLI::App& app, Options& options) {
    CLI::Option* const sized = tools::add_number(
        app, "--size", "N", sized_allowed, [&options](std::uint64_t nodes) { options.sized_nodes = nodes; },
        "print what to expect of a cluster of this many nodes: traffic, detection time, memory");
    app.add_option("--profile", options.profile, "with --size, the timing: lan (default), wan or local")
        ->type_name("NAME")
        ->needs(sized)
        ->transform(CLI::IsMember(sizing_profiles(), CLI::ignore_case));
    return sized;
}

// Adds the options that say which random seeds are simulated, and how, and returns them.
std::vector<CLI::Option*> add_seed_options(CLI::App& app, BandOptions& band) {
    std::vector<CLI::Option*> of_seeds;
    of_seeds.push_back(
        add_range(app, "--seeds", seeds_allowed, band.seeds, "first and last seed (default: 1..20)"));
    const auto take_one_seed = [&band](std::uint64_t seed) {
        band.seeds = {seed, seed};
        band.may_be_empty = true;
    };
    CLI::Option* const seed = tools::add_number(app, "--seed", "N", seeds_allowed, take_one_seed,
                                                "run one seed; its counters may be zero");
    of_seeds.push_back(seed->excludes("--seeds"));
    of_seeds.push_back(add_range(app, "--nodes", nodes_allowed, band.nodes,
                                 "number of nodes, or a range from which the seed picks (default: 8)"));
    of_seeds.push_back(tools::add_number(
        app, "--ticks", "N", ticks_allowed, [&band](std::uint64_t ticks) { band.ticks = ticks; },
        "length of the chaos in ticks of 10 ms (default: " + std::to_string(band.ticks) + ")"));
    band.jobs = std::clamp<std::uint64_t>(std::thread::hardware_concurrency(), 1, jobs_allowed.most);
    of_seeds.push_back(tools::add_number(
        app, "--jobs", "N", jobs_allowed, [&band](std::uint64_t jobs) { band.jobs = jobs; },
        "how many seeds run at the same time (default: one per core)"));
    of_seeds.push_back(app.add_flag(
        "--hostile", band.is_hostile,
        "add a member that sends malicious messages to every seed; without this, one in five has it"));
    of_seeds.push_back(
        app.add_flag("--joins", band.runs_joins,
                     "run seeds about joining: proxies, load balancers, seeds that refuse, deadlines")
            ->excludes("--hostile"));
    of_seeds.push_back(app.add_flag("--twice", band.runs_twice,
                                    "run each seed twice; the hashes of their effects must be equal"));
    of_seeds.push_back(app.add_flag("--trace", band.shows_trace,
                                    "print the faults of each seed and the hash of its effects"));
    of_seeds.push_back(app.add_flag("!--no-minimize", band.minimizes,
                                    "do not minimize the list of faults of a failing seed"));
    of_seeds.push_back(tools::add_parsed(
        app, "--save", "FILE", parse_file_to_write,
        [&band](std::string file) { band.save_to = std::move(file); },
        "also write the minimized scenario of a failing seed to this file"));
    of_seeds.back()->excludes("--no-minimize")->excludes("--joins");
    return of_seeds;
}

void add_options(CLI::App& app, Options& options) {
    const std::vector<CLI::Option*> of_seeds = add_seed_options(app, options.band);
    CLI::Option* const scenario =
        app.add_option("--scenario", options.scenarios,
                       "run these scenario files, or all files of a folder, instead of seeds")
            ->type_name("FILE|FOLDER...");
    app.add_flag("--rewrite", options.rewrites, "record new traces in the scenario files")->needs(scenario);
    CLI::Option* const measured = add_measure_options(app, options);
    CLI::Option* const sized = add_sizing_options(app, options);
    app.add_flag("--json", options.prints_json, "with --measure or --size, print JSON");
    app.final_callback([&options] {
        if (options.prints_json && !options.measured_nodes && !options.sized_nodes)
            throw CLI::RequiresError("--json", "--measure or --size");
    });
    measured->excludes(scenario)->excludes(sized);
    sized->excludes(scenario);
    for (CLI::Option* option : of_seeds) option->excludes(scenario)->excludes(measured)->excludes(sized);
}

}  // namespace

// NOLINTNEXTLINE(bugprone-exception-escape): an exception ends the program, which is a failure.
int main(int argc, char** argv) {
    tools::Parser app{
        "Runs seeds through the simulator: each goes through chaos, then calm, with checks throughout.",
        program};
    Options options;
    add_options(app, options);
    tools::add_version(app);
    if (const auto exit_code = tools::parse_arguments(app, argc, argv)) return static_cast<int>(*exit_code);
    if (options.sized_nodes) return print_sizing(*options.sized_nodes, options.profile, options.prints_json);
    if (options.measured_nodes) {
        options.measure.nodes = *options.measured_nodes;
        options.measure.prints_json = options.prints_json;
        return measure(options.measure);
    }
    if (!options.scenarios.empty()) return run_scenarios(options.scenarios, options.rewrites);
    return run_band(options.band);
}
