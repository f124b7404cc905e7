// papers-run: repeats one experiment of the papers on SWIM and Lifeguard in the simulator. Prints
// one line of JSON per result. scripts/papers runs all of them and compares.
#include <iostream>
#include <map>
#include <nlohmann/json.hpp>

#include "base/seconds.hpp"
#include "cli/command_line.hpp"
#include "cli/parser.hpp"
#include "sim/experiments/lifeguard.hpp"
#include "sim/experiments/news_spread.hpp"
#include "sim/experiments/swim_group.hpp"

namespace {

using namespace memberlist;
using namespace memberlist::sim::papers;
using nlohmann::json;

struct Options {
    std::uint64_t seed = 1;
    // How often to repeat the experiment, with `seed`, `seed` + 1 and so on.
    std::uint64_t runs = 1;
    SwimGroup group;
    std::size_t periods = 40;
    double loss = 0;
    ProtocolVariant variant;
    Anomalies anomalies;
    std::vector<std::uint64_t> lengths{8192};
    std::vector<std::uint64_t> gaps{64};
};

json seconds(const std::optional<Duration>& time) { return time ? json(to_seconds(*time)) : json(); }

json seconds(const std::vector<Duration>& times) {
    json list = json::array();
    for (const Duration time : times) list.push_back(to_seconds(time));
    return list;
}

// --- experiments: each prints the results of one seed --------------------------------------------

void print(const json& result) { std::cout << result << "\n"; }

void load(const Options& options, std::uint64_t seed) {
    print({{"sends", count_sends(options.group, options.periods, seed)}});
}

void detection(const Options& options, std::uint64_t seed) {
    const SwimDetection result = detect_crash(options.group, seed);
    print({{"first", seconds(result.first)}, {"heard", seconds(result.heard)}});
}

void joins(const Options& options, std::uint64_t seed) {
    print({{"sizes", join_under_loss(options.group, options.loss, seed)}});
}

// Measures `options.runs` leaves in the same cluster, because a large cluster takes long to start.
void spread(const Options& options, std::uint64_t seed) {
    for (const NewsSpread& news : spread_leaves(options.group.nodes, options.loss, options.runs, seed)) {
        print({{"half", seconds(news.half)},
               {"almost_all", seconds(news.almost_all)},
               {"missing", news.missing}});
    }
}

// Calls `each` for every combination of the length of a slow period (an "anomaly" in the Lifeguard
// paper) and the gap between two such periods.
template <class Each>
void for_each_anomaly(const Options& options, Each each) {
    Anomalies anomalies = options.anomalies;
    for (const std::uint64_t length : options.lengths) {
        anomalies.length = std::chrono::milliseconds(length);
        for (const std::uint64_t gap : options.gaps) {
            anomalies.gap = std::chrono::milliseconds(gap);
            each(anomalies, json{{"length", length}, {"gap", gap}});
        }
    }
}

void interval(const Options& options, std::uint64_t seed) {
    for_each_anomaly(options, [&](const Anomalies& anomalies, json row) {
        const IntervalResult result = run_interval(options.variant, anomalies, seed);
        row.update({{"fp", result.false_positives},
                    {"fp_healthy", result.false_positives_at_healthy},
                    {"packets", result.packets},
                    {"bytes", result.bytes}});
        print(row);
    });
}

void threshold(const Options& options, std::uint64_t seed) {
    for_each_anomaly(options, [&](const Anomalies& anomalies, json row) {
        for (const Detection& result : run_threshold(options.variant, anomalies, seed)) {
            row.update({{"first", seconds(result.first)}, {"full", seconds(result.full)}});
            print(row);
        }
    });
}

struct Experiment {
    const char* name;
    const char* help;
    void (*run)(const Options& options, std::uint64_t seed);
};
constexpr Experiment experiments[] = {
    {"load", "SWIM, figure 2: packets that a member sends in a period", load},
    {"detection", "SWIM, figure 3: a member crashes", detection},
    {"joins", "SWIM, figure 4: processes join while packets are lost", joins},
    {"interval", "Lifeguard: some members are slow again and again", interval},
    {"threshold", "Lifeguard: some members are slow once", threshold},
    {"spread", "Serf's site: gossip spreads a piece of news, --runs times in one cluster", spread},
};

void add_options(CLI::App& app, Options& options) {
    static const std::map<std::string, Rules> rules{
        {"paper", Rules::paper}, {"go", Rules::go}, {"ours", Rules::ours}};
    ProtocolVariant& variant = options.variant;
    app.add_option("--seed", options.seed, "the first seed (default: 1)");
    app.add_option("--runs", options.runs, "how often to run it, with the seeds that follow (default: 1)");
    app.add_option("--nodes", options.group.nodes, "SWIM, spread: number of nodes")
        ->check(CLI::Range(2, 20'000));
    app.add_option("--periods", options.periods, "load: number of periods")->check(CLI::Range(1, 10'000));
    app.add_option("--loss", options.loss, "joins, spread: share of packets that are lost")
        ->check(CLI::Range(0.0, 1.0));
    app.add_flag("!--no-suspicion", options.group.suspects, "detection, joins: a failed probe is final");
    app.add_option("--rules", variant.rules, "Lifeguard: paper, go or ours")
        ->transform(CLI::CheckedTransformer(rules));
    app.add_flag("!--no-lha-probe", variant.lha_probe);
    app.add_flag("!--no-lha-suspicion", variant.lha_suspicion);
    app.add_flag("!--no-buddy-system", variant.buddy_system);
    app.add_option("--alpha", variant.alpha, "Lifeguard: shortest suspicion (default: 5)");
    app.add_option("--beta", variant.beta, "Lifeguard: longest suspicion (default: 6)");
    app.add_option("--slow", options.anomalies.members, "Lifeguard: slow members")->check(CLI::Range(1, 127));
    app.add_option_function<std::uint64_t>(
        "--read-time", [&](std::uint64_t us) { options.anomalies.read_time = std::chrono::microseconds(us); },
        "Lifeguard: time that slow members need per packet, in microseconds (default: 30)");
    app.add_option("--lengths", options.lengths, "Lifeguard: length of an anomaly, in ms");
    app.add_option("--gaps", options.gaps, "interval: time between two anomalies, in ms");
}

}  // namespace

// NOLINTNEXTLINE(bugprone-exception-escape): an exception ends the program, which is a failure.
int main(int argc, char** argv) {
    tools::Parser app{
        "Repeats an experiment of the papers on SWIM and Lifeguard. Prints JSON, a line per result.",
        "papers-run"};
    Options options;
    add_options(app, options);
    app.require_subcommand(1);
    app.fallthrough();
    for (const Experiment& experiment : experiments) app.add_subcommand(experiment.name, experiment.help);
    tools::add_version(app);
    if (const auto exit_code = tools::parse_arguments(app, argc, argv)) return static_cast<int>(*exit_code);
    for (const Experiment& experiment : experiments) {
        if (!app.got_subcommand(experiment.name)) continue;
        const std::uint64_t runs = experiment.run == spread ? 1 : options.runs;
        for (std::uint64_t i = 0; i < runs; ++i) experiment.run(options, options.seed + i);
    }
}
