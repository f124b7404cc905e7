#include "measure.hpp"

#include <algorithm>
#include <cmath>
#include <ctime>
#include <fstream>
#include <iomanip>
#include <iostream>
#include <nlohmann/json.hpp>
#include <sstream>

#include "progress.hpp"
#include "sim/experiments/runs.hpp"

namespace memberlist::sim {

namespace {

using scale::LargeCluster;
using scale::Outcome;
using scale::Run;
using WallClock = std::chrono::steady_clock;

constexpr double bytes_per_gigabyte = 1e9;

std::size_t resident_bytes() {
    std::ifstream statm("/proc/self/statm");
    std::size_t total = 0;
    std::size_t resident = 0;
    statm >> total >> resident;
    return resident * 4096;
}

// The least memory that simulating `nodes` nodes needs: each node has a table entry for every node.
std::size_t expected_bytes(std::size_t nodes) {
    constexpr std::size_t per_table_entry = 90;
    return nodes * nodes * per_table_entry;
}

// Thrown to end a measurement that exceeds its limit of time or memory.
struct Stopped : std::runtime_error {
    using std::runtime_error::runtime_error;
};

// Prints the simulation's progress every ten seconds, and throws Stopped when the program exceeds
// its limit of time or memory.
class Watch {
public:
    explicit Watch(const MeasureOptions& options) : options_(options) {}

    void look(const LargeCluster& cluster) {
        const WallClock::time_point now = WallClock::now();
        const double gigabytes = static_cast<double>(resident_bytes()) / bytes_per_gigabyte;
        if (gigabytes > static_cast<double>(options_.gigabytes))
            throw Stopped("it took more than " + std::to_string(options_.gigabytes) + " GB");
        if (now - begun_ > std::chrono::minutes(options_.minutes))
            throw Stopped("the program has run for " + std::to_string(options_.minutes) + " minutes");
        constexpr auto interval = std::chrono::seconds(10);
        if (now - reported_ < interval) return;
        reported_ = now;
        const auto virtual_time = cluster.cluster().now() - run_begun_;
        std::cerr << std::fixed << std::setprecision(0) << "  " << to_seconds(virtual_time)
                  << " s of virtual time after " << to_seconds(now - begun_) << " s: " << cluster.agreeing()
                  << " of " << cluster.running() << " nodes agree; " << std::setprecision(1) << gigabytes
                  << " GB\n";
    }
    void begin(const Run& run, const LargeCluster& cluster) {
        std::cerr << cluster.size() << " nodes, " << run.name << ": " << run.what << "\n";
        run_begun_ = cluster.cluster().now();
    }

private:
    const MeasureOptions& options_;
    WallClock::time_point begun_ = WallClock::now();
    WallClock::time_point reported_ = begun_;
    TimePoint run_begun_{};
};

// The resources that simulating one experiment took. We measure processor time, because other
// programs on the machine can make the elapsed time many times longer.
struct Cost {
    double virtual_seconds = 0;
    double processor_seconds = 0;
    std::uint64_t events = 0;
    std::size_t memory_bytes = 0;
    std::uint64_t effects_hash = 0;

    std::uint64_t events_per_second() const {
        return static_cast<std::uint64_t>(static_cast<double>(events) / std::max(processor_seconds, 1e-6));
    }
};

double processor_seconds() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

class Stopwatch {
public:
    explicit Stopwatch(const Cluster& cluster)
        : cluster_(cluster), virtual_begun_(cluster.now()), events_(cluster.world().events()) {}

    Cost cost() const {
        return {.virtual_seconds = to_seconds(cluster_.now() - virtual_begun_),
                .processor_seconds = processor_seconds() - begun_,
                .events = cluster_.world().events() - events_,
                .memory_bytes = resident_bytes(),
                .effects_hash = cluster_.world().effects_hash()};
    }

private:
    const Cluster& cluster_;
    TimePoint virtual_begun_;
    std::uint64_t events_;
    double begun_ = processor_seconds();
};

std::string sentence(const Run& run, const Outcome& outcome, const Cost& cost) {
    std::ostringstream text;
    text << std::fixed << std::setprecision(1) << run.name << ": ";
    if (outcome.settled) {
        text << "settled after " << to_seconds(*outcome.settled) << " s of " << to_seconds(run.bound);
    } else {
        text << "NOT SETTLED";
    }
    text << "; " << outcome.false_deaths << " times, a node declared a running member dead; " << cost.events
         << " events in " << cost.processor_seconds << " s of processor time, " << cost.events_per_second()
         << " per second; " << cost.memory_bytes / 1'000'000 << " MB; "
         << (outcome.is_met ? "within its bound" : "OUT OF ITS BOUND");
    return text.str();
}

nlohmann::json numbers(const Cost& cost) {
    return {{"virtual_seconds", cost.virtual_seconds},
            {"processor_seconds", cost.processor_seconds},
            {"events", cost.events},
            {"events_per_second", cost.events_per_second()},
            {"memory_bytes", cost.memory_bytes},
            {"effects_hash", std::to_string(cost.effects_hash)}};
}

nlohmann::json numbers(const Run& run, const Outcome& outcome, std::size_t nodes) {
    const std::uint64_t false_deaths_max = run.false_deaths_max(nodes);
    return {{"run", run.name},
            {"what", run.what},
            {"bound", to_seconds(run.bound)},
            {"false_deaths_max",
             false_deaths_max == scale::any_number ? nlohmann::json() : nlohmann::json(false_deaths_max)},
            {"disturbed", to_seconds(outcome.disturbed)},
            {"settled", outcome.settled ? nlohmann::json(to_seconds(*outcome.settled)) : nlohmann::json()},
            {"false_deaths", outcome.false_deaths},
            {"bytes", outcome.bytes},
            {"is_met", outcome.is_met}};
}

// Carries out one experiment and prints its result. Returns whether the cluster kept the
// experiment's limits.
bool report(const Run& run, LargeCluster& cluster, const MeasureOptions& options, Watch& watch) {
    const Stopwatch stopwatch(cluster.cluster());
    if (run.starts_all) cluster.start_from_nothing(options.nodes);
    watch.begin(run, cluster);
    try {
        Cost cost;
        const Outcome outcome = carry_out(run, cluster, [&] { cost = stopwatch.cost(); });
        const bool is_quiet = run.bound == Duration::zero();  // the cluster had nothing to settle
        if (!is_quiet) cost = stopwatch.cost();
        if (options.prints_json) {
            nlohmann::json row = numbers(run, outcome, options.nodes);
            row.update(numbers(cost));
            row["nodes"] = options.nodes;
            std::cout << row << std::endl;
        } else {
            std::cout << sentence(run, outcome, cost) << std::endl;
        }
        return outcome.is_met;
    } catch (const Stopped& reason) {
        const Cost cost = stopwatch.cost();
        if (options.prints_json) {
            nlohmann::json row = numbers(cost);
            row.update({{"run", run.name}, {"what", run.what}, {"nodes", options.nodes}});
            row["stopped"] = reason.what();
            std::cout << row << std::endl;
        } else {
            std::cout << run.name << ": STOPPED after " << cost.virtual_seconds
                      << " s of virtual time, because " << reason.what() << std::endl;
        }
        throw;
    }
}

// Starts a cluster whose nodes already list each other, and runs it for one push/pull interval (30
// seconds) before the experiments, because no node makes its first push/pull before then.
void start_converged(LargeCluster& cluster, const MeasureOptions& options) {
    const Stopwatch stopwatch(cluster.cluster());
    cluster.start_converged(options.nodes);
    cluster.run_for(core::SwimConfig{}.push_pull_interval);
    const Cost cost = stopwatch.cost();
    std::cerr << std::fixed << std::setprecision(1) << options.nodes
              << " nodes that list each other: " << cost.processor_seconds << " s, "
              << cost.memory_bytes / 1'000'000 << " MB\n";
}

}  // namespace

std::vector<std::string> measured_runs() {
    std::vector<std::string> names;
    for (const Run& run : scale::all_runs()) names.emplace_back(run.name);
    return names;
}

std::string describe_runs() {
    std::string text;
    for (const Run& run : scale::all_runs()) text += "\n  " + std::string(run.name) + ": " + run.what;
    return text;
}

int measure(const MeasureOptions& options) {
    const double gigabytes = static_cast<double>(expected_bytes(options.nodes)) / bytes_per_gigabyte;
    if (gigabytes > static_cast<double>(options.gigabytes)) {
        std::cerr << "--gigabytes: " << options.nodes << " nodes take at least " << std::ceil(gigabytes)
                  << " GB, not " << options.gigabytes << "\n";
        return 2;
    }
    Watch watch(options);
    LargeCluster cluster([&] { watch.look(cluster); },
                         options.is_lean ? scale::Settings::lean : scale::Settings::usual);
    bool is_well = true;
    try {
        for (const Run& run : scale::all_runs()) {
            if (std::find(options.runs.begin(), options.runs.end(), run.name) == options.runs.end()) continue;
            if (cluster.size() == 0 && !run.starts_all) start_converged(cluster, options);
            is_well = report(run, cluster, options, watch) && is_well;
        }
    } catch (const Stopped&) {
        return 1;  // report() has already printed the reason
    }
    return is_well ? 0 : 1;
}

}  // namespace memberlist::sim
