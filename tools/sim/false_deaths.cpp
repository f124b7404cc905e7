// sim-false-deaths: counts how often living members are declared dead in simulated clusters, and
// prints a Markdown table per disturbance. docs/internals/benchmarks.md explains the columns.
#include <algorithm>
#include <iomanip>
#include <iostream>
#include <numeric>
#include <sstream>

#include "cli/command_line.hpp"
#include "cli/parser.hpp"
#include "sim/experiments/false_deaths.hpp"

namespace {

using namespace memberlist;
using namespace memberlist::sim;

struct Options {
    std::vector<std::size_t> nodes;
    std::uint64_t seeds = 10;
    std::vector<std::string> disturbances;
    bool shows_parts = false;
    bool mixes_parts = false;
};

std::string rounded(double value, int digits) {
    std::ostringstream text;
    text << std::fixed << std::setprecision(digits) << value;
    return text.str();
}

// Formats the mean of `seconds` and, in parentheses, their 90th percentile.
std::string summary(std::vector<double> seconds) {
    if (seconds.empty()) return "-";
    std::sort(seconds.begin(), seconds.end());
    const double mean =
        std::accumulate(seconds.begin(), seconds.end(), 0.0) / static_cast<double>(seconds.size());
    return rounded(mean, 1) + " (" + rounded(seconds[seconds.size() * 9 / 10], 1) + ")";
}

void print_row(const ClusterKind& kind, const Disturbance& disturbance, std::size_t nodes,
               std::uint64_t seeds) {
    FalseDeathFigures sum;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed)
        sum.add(count_false_deaths(kind, disturbance, nodes, seed));
    std::string deaths = std::to_string(sum.deaths);
    if (kind.is_half_go) deaths += " (" + std::to_string(sum.deaths_among_go) + " among Go nodes)";
    const auto crashes = static_cast<double>(std::max<std::size_t>(1, sum.first_detections.size()));
    std::cout << "| " << nodes << " | " << kind.name << " | " << sum.suspicions << " | " << deaths << " | "
              << summary(sum.first_detections) << " | " << summary(sum.full_detections) << " | "
              << rounded(sum.bytes / static_cast<double>(seeds), 0) << " | " << sum.verdicts << " | "
              << rounded(static_cast<double>(sum.looks) / crashes, 1) << " |\n"
              << std::flush;
}

void print_table(const Disturbance& disturbance, const Options& options) {
    std::vector<ClusterKind> kinds = main_cluster_kinds();
    if (options.shows_parts) {
        for (ClusterKind& kind : partial_cluster_kinds()) {
            kind.is_half_go = options.mixes_parts;
            kinds.push_back(std::move(kind));
        }
    }
    std::cout << "\n**" << disturbance.name << "**: " << disturbance.description << "\n\n"
              << "| nodes | cluster | false suspicions | false deaths | first detection, s | all know, s | "
                 "bytes/s per node | verdicts | looks per crash |\n|---|---|---|---|---|---|---|---|---|\n";
    for (const std::size_t nodes : options.nodes) {
        for (const ClusterKind& kind : kinds) print_row(kind, disturbance, nodes, options.seeds);
    }
}

void add_options(CLI::App& app, Options& options) {
    tools::add_number(
        app, "--nodes", "N", {4, 1'000}, [&](std::uint64_t nodes) { options.nodes.push_back(nodes); },
        "nodes in the cluster; may be repeated (default: 8)");
    tools::add_number(
        app, "--seeds", "N", {1, 1'000'000}, [&](std::uint64_t seeds) { options.seeds = seeds; },
        "run the seeds 1 to N (default: 10)");
    std::vector<std::string> names;
    for (const Disturbance& disturbance : disturbances()) names.emplace_back(disturbance.name);
    app.add_option("--disturbance", options.disturbances, "measure only these")
        ->type_name("NAME...")
        ->check(CLI::IsMember(names));
    CLI::Option* const parts =
        app.add_flag("--parts", options.shows_parts, "also try each measure by itself, and each option");
    app.add_flag("--half-go", options.mixes_parts, "with --parts, half of the nodes behave like Go")
        ->needs(parts);
}

}  // namespace

// NOLINTNEXTLINE(bugprone-exception-escape): an exception ends the program, which is a failure.
int main(int argc, char** argv) {
    tools::Parser app{
        "Counts false deaths in simulated clusters, and measures how soon crashes are detected.",
        "sim-false-deaths"};
    Options options;
    add_options(app, options);
    if (const auto exit_code = tools::parse_arguments(app, argc, argv)) return static_cast<int>(*exit_code);
    if (options.nodes.empty()) options.nodes = {8};
    const auto& wanted = options.disturbances;
    for (const Disturbance& disturbance : disturbances()) {
        if (wanted.empty() || std::find(wanted.begin(), wanted.end(), disturbance.name) != wanted.end())
            print_table(disturbance, options);
    }
}
