// sim-run: runs a band of seeds or scenario files through the simulator, measures large clusters,
// or says what to expect of a cluster.
//
// Exit code: 0 if all is in order, 1 if a rule was broken, a counter stayed at zero, a trace
// differs or a large cluster did not settle in time, 2 if the command line or a scenario file is
// malformed.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <thread>

#include "band.hpp"
#include "common/command_line.hpp"
#include "measure.hpp"
#include "scenarios.hpp"
#include "sizing.hpp"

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

// Parses "A" or "A..B", without any other characters.
Result<Range> parse_range(const std::string& text, NumberRange allowed) {
    const auto dots = text.find("..");
    const auto first = allowed.parse(text.substr(0, dots));
    const auto last = dots == std::string::npos ? first : allowed.parse(text.substr(dots + 2));
    if (first && last && *first <= *last) return Range{*first, *last};
    return Error{Errc::invalid_argument, "must be A or A..B with A <= B, each " + allowed.to_string()};
}

// Checks that the file can be written before the seeds run for hours.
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

// Returns the options that say which seeds run, and how.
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
    of_seeds.push_back(app.add_flag("--twice", band.runs_twice,
                                    "run each seed twice; the hashes of their effects must be equal"));
    of_seeds.push_back(app.add_flag("--trace", band.shows_trace,
                                    "print the faults of each seed and the hash of its effects"));
    of_seeds.push_back(app.add_flag("!--no-minimize,!--no-minimise", band.minimizes,
                                    "do not minimize the list of faults of a failing seed"));
    of_seeds.push_back(tools::add_parsed(
        app, "--save", "FILE", parse_file_to_write,
        [&band](std::string file) { band.save_to = std::move(file); },
        "also write the minimized scenario of a failing seed to this file"));
    of_seeds.back()->excludes("--no-minimize");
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
    CLI::App app{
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
