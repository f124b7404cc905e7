#include "band.hpp"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <fstream>
#include <iostream>
#include <map>
#include <mutex>
#include <thread>
#include <vector>

#include "base/start_thread.hpp"
#include "progress.hpp"
#include "sim/chaos/seed_run.hpp"
#include "sim/joins/join_run.hpp"
#include "sim/scenario/scenario.hpp"

namespace memberlist::sim {

namespace {

struct SeedOutcome {
    RunPlan plan;
    RunResult result;
    /// False if a second run of the same seed ended with another hash of its effects.
    bool is_repeatable = true;
};

// Simulates a range of random seeds (a band) in parallel, each seed on one thread, and hands out
// the results by seed. The number of threads affects only how long this takes.
class SeedRunner {
public:
    // Starts the threads at once. `options` must outlive this object.
    explicit SeedRunner(const BandOptions& options);
    ~SeedRunner() { stop(); }
    SeedRunner(const SeedRunner&) = delete;
    SeedRunner& operator=(const SeedRunner&) = delete;

    // Waits until `seed` has been simulated, and returns its outcome. Call it once per seed, and
    // not after stop().
    SeedOutcome outcome_of(std::uint64_t seed);
    // Waits for the seeds that are running, and begins no others.
    void stop();

private:
    void work();

    const BandOptions& options_;
    std::atomic<std::uint64_t> next_;
    std::atomic<bool> is_stopped_ = false;
    std::mutex mutex_;  // guards `outcomes_`
    std::condition_variable has_more_;
    std::map<std::uint64_t, SeedOutcome> outcomes_;  // by seed
    std::vector<std::thread> threads_;
};

std::size_t nodes_of(const Range& nodes, std::uint64_t seed) {
    return static_cast<std::size_t>(nodes.first + seed * 7 % (nodes.last - nodes.first + 1));
}

SeedOutcome run(std::uint64_t seed, const BandOptions& options) {
    SeedOutcome outcome;
    outcome.plan = RunPlan::of(seed, nodes_of(options.nodes, seed), options.ticks);
    outcome.plan.is_hostile |= options.is_hostile;
    const bool keeps_trace = options.shows_trace && options.seeds.first == options.seeds.last;
    const auto run_once = [&] {
        return options.runs_joins ? run_joins(outcome.plan, keeps_trace) : run_seed(outcome.plan);
    };
    outcome.result = run_once();
    if (options.runs_twice) outcome.is_repeatable = run_once().hash == outcome.result.hash;
    return outcome;
}

SeedRunner::SeedRunner(const BandOptions& options) : options_(options), next_(options.seeds.first) {
    const std::uint64_t seeds = options.seeds.last - options.seeds.first + 1;
    for (std::uint64_t i = 0; i < std::min(options.jobs, seeds); ++i)
        threads_.push_back(start_thread("seeds", [this] { work(); }));
}

void SeedRunner::work() {
    while (!is_stopped_) {
        const std::uint64_t seed = next_++;
        if (seed > options_.seeds.last) return;
        SeedOutcome outcome = run(seed, options_);
        const std::lock_guard lock(mutex_);
        outcomes_.emplace(seed, std::move(outcome));
        has_more_.notify_one();
    }
}

SeedOutcome SeedRunner::outcome_of(std::uint64_t seed) {
    std::unique_lock lock(mutex_);
    has_more_.wait(lock, [&] { return outcomes_.contains(seed); });
    return std::move(outcomes_.extract(seed).mapped());
}

void SeedRunner::stop() {
    is_stopped_ = true;
    for (std::thread& thread : threads_) thread.join();
    threads_.clear();
}

// Counts how many nodes heard some gossip in time during the smoke phase (chaos/smoke_phase.hpp),
// and how many should have, summed over all seeds.
struct Share {
    std::uint64_t count = 0;
    std::uint64_t expected = 0;

    void add(std::uint64_t more, std::uint64_t more_expected) {
        count += more;
        expected += more_expected;
    }
    double percent() const {
        return expected == 0 ? 0 : 100 * static_cast<double>(count) / static_cast<double>(expected);
    }
};

// Over all seeds, this percentage of the nodes must hear of an update, and of a refutation, in time
// during the smoke phase. A single seed may be unlucky, so the percentages are required only from
// `smoke_seeds_min` seeds on. tools/sim/README.md describes the smoke phase.
constexpr int informed_percent_min = 80;
constexpr int refuted_percent_min = 90;
constexpr std::uint64_t smoke_seeds_min = 30;

// Totals over all simulated seeds. A count of zero means that no seed exercised that kind of event,
// so the seeds prove nothing about it.
struct Sums {
    std::uint64_t runs = 0;
    std::uint64_t events = 0;
    std::map<std::string, std::uint64_t> counts;
    Duration calm_longest{};
    double calm_share_max = 0;
    Share informed;
    Share refutations;
    bool is_hostile = false;  // every seed has a hostile member
    // The seeds test joining (joins/join_run.hpp), and have no smoke phase.
    bool runs_joins = false;

    void add(const HostileCounters& hostile) {
        const std::pair<const char*, std::uint64_t> sent[] = {
            {"hostile messages", hostile.messages()},
            {"hostile messages: repeated members", hostile.repeated_members},
            {"hostile messages: invented members", hostile.invented_members},
            {"hostile messages: odd versions", hostile.odd_versions},
            {"hostile messages: forged deaths", hostile.forged_deaths},
            {"hostile messages: alternating news", hostile.alternating_news},
            {"hostile messages: long accusers", hostile.long_accusers},
            {"hostile messages: claimed names", hostile.claimed_names},
            {"hostile messages: answered pings", hostile.answered_pings}};
        for (const auto& [name, count] : sent) counts[name] += count;
    }
    void add(const RunResult& run) {
        ++runs;
        events += run.events;
        calm_longest = std::max(calm_longest, run.calm_needed);
        if (run.calm_bound > Duration::zero()) {
            calm_share_max = std::max(calm_share_max, std::chrono::duration<double>(run.calm_needed) /
                                                          std::chrono::duration<double>(run.calm_bound));
        }
        for (const auto& [name, count] : run.join_counts) counts[name] += count;
        if (!runs_joins) add_chaos(run);
    }
    void add_chaos(const RunResult& run) {
        const NetworkCounters& network = run.network;
        const ProtocolCounters& protocol = run.protocol;
        const FaultCounters& faults = run.faults;
        const std::pair<const char*, std::uint64_t> seen[] = {
            {"packets", network.packets},
            {"drops", network.drops()},
            {"above the MTU", network.too_large},
            {"overflows", network.overflowed},
            {"duplicates", network.duplicated},
            {"reordered", network.reordered},
            {"resets", run.streams.resets},
            {"skewed clocks", faults.skews},
            {"clock steps", faults.clock_steps},
            {"slow links", faults.slow_links},
            {"further zones", faults.zones},
            {"partitions", faults.partitions},
            {"crashes", faults.crashes},
            {"restarts", faults.restarts},
            {"moves", faults.moves},
            {"pauses", faults.pauses},
            {"key rotations", faults.rotations},
            {"suspicions", protocol.suspicions},
            {"failures", protocol.failures},
            {"refutations", protocol.refutations},
            {"joins", protocol.joins},
            {"leaves", protocol.leaves},
            {"hand-overs", faults.hand_overs},
            {"corrections", protocol.corrections},
            {"direct answers", protocol.direct_answers},
            {"heal attempts", protocol.heal_attempts},
            {"degraded probes", protocol.degraded_probes},
            {"indirect pings", protocol.indirect_pings},
            {"nacks", protocol.nacks},
            {"packets of gossip to the dead", protocol.gossip_to_the_dead}};
        for (const auto& [name, count] : seen) counts[name] += count;
        add(run.hostile);
        informed.add(run.smoke.informed, run.smoke.expected);
        refutations.add(run.smoke.refuted, run.smoke.suspected);
    }
    // Returns the name of a count that is zero, or an empty string. With fewer than 200 seeds,
    // counts that need a rare configuration may be zero.
    std::string missing() const {
        constexpr std::uint64_t rare_demanded_from = 200;
        for (const auto& [name, count] : counts) {
            if (count == 0 && (!is_rare(name) || runs >= rare_demanded_from)) return name;
        }
        return {};
    }
    bool is_rare(std::string_view name) const {
        return name == "above the MTU" || name == "overflows" || name == "further zones" ||
               (name.starts_with("hostile") && !is_hostile);
    }
};

// Says why the gossip checks (chaos/smoke_phase.hpp) have failed, summed over all seeds. Empty if
// they have passed, or if there are too few seeds to tell.
std::string smoke_failure(const Sums& sums) {
    if (sums.runs_joins || sums.runs < smoke_seeds_min) return {};
    const auto too_few = [](const Share& share, int percent_min, const std::string& what) {
        return what + " in time, " + std::to_string(share.count) + " of " + std::to_string(share.expected) +
               "; at least " + std::to_string(percent_min) + " % are required";
    };
    if (sums.informed.percent() < informed_percent_min)
        return too_few(sums.informed, informed_percent_min, "gossip reached too few members");
    if (sums.refutations.expected < sums.runs) {
        return "too few suspicions, " + std::to_string(sums.refutations.expected) + " in " +
               std::to_string(sums.runs) + " seeds; at least one per seed is required";
    }
    if (sums.refutations.percent() < refuted_percent_min)
        return too_few(sums.refutations, refuted_percent_min, "too few suspicions were refuted");
    return {};
}

void print_findings(const RunResult& run) {
    for (const Finding& finding : run.findings)
        std::cout << "  " << finding.rule << ": " << finding.text << "\n";
}

void report_failure(const RunPlan& plan, const RunResult& run, const BandOptions& options) {
    std::cout << "\nseed " << plan.seed << " with " << plan.nodes << " nodes broke a rule:\n";
    print_findings(run);
    const char* const kind = options.runs_joins ? " --joins" : plan.is_hostile ? " --hostile" : "";
    std::cout << "replay: scripts/sim --seed " << plan.seed << " --nodes " << plan.nodes << " --ticks "
              << plan.ticks << kind << " --trace\n"
              << std::flush;
    if (!options.minimizes || options.runs_joins) return;
    constexpr std::size_t runs_max = 300;
    const RunPlan shortest = minimize(plan, run.findings.front().rule, runs_max);
    const std::string scenario = chaos_scenario(shortest);
    std::cout << shortest.faults.size() << " of " << plan.faults.size()
              << " faults suffice. As a scenario, for scripts/sim --scenario FILE:\n\n"
              << scenario << "\n";
    print_findings(run_seed(shortest));
    if (options.save_to.empty()) return;
    std::ofstream file(options.save_to);
    file << scenario << std::flush;
    if (!file) {
        std::cerr << "sim-run: --save " << options.save_to << ": cannot write the file\n";
        return;
    }
    std::cout << "replay: scripts/sim --scenario " << options.save_to << "\n";
}

void print_trace(const RunPlan& plan, const RunResult& run, const BandOptions& options) {
    std::cout << (options.runs_joins ? run.join_trace : chaos_scenario(plan)) << "hash " << std::hex
              << run.hash << std::dec << ", all agree after " << to_seconds(run.calm_needed) << " s of "
              << to_seconds(run.calm_bound) << " s\n";
}

int report_sums(const Sums& sums, double elapsed, bool may_be_empty) {
    std::cout << sums.runs << " seeds in " << elapsed << " s, " << sums.events << " events, "
              << static_cast<double>(sums.events) / elapsed << " events/s\n";
    for (const auto& [name, count] : sums.counts) std::cout << count << " " << name << "  ";
    std::cout << "\nall agree after " << to_seconds(sums.calm_longest) << " s at most, "
              << 100 * sums.calm_share_max << " % of the bound at most\n";
    if (!sums.runs_joins) {
        std::cout << "smoke phase: an update reached " << sums.informed.percent()
                  << " % of the nodes in time, " << sums.refutations.percent()
                  << " % of the suspicions were refuted in time\n";
    }
    if (const std::string failure = smoke_failure(sums); !failure.empty()) {
        std::cout << "  smoke phase: " << failure << "\n";
        return 1;
    }
    const std::string missing = sums.missing();
    if (missing.empty() || may_be_empty) return 0;
    std::cout << "  counters: no " << missing << " in the whole band, so it proves too little\n";
    return 1;
}

}  // namespace

int run_band(const BandOptions& options) {
    Sums sums;
    sums.is_hostile = options.is_hostile;
    sums.runs_joins = options.runs_joins;
    Progress progress(std::cout, isatty(STDOUT_FILENO) != 0, options.seeds.last - options.seeds.first + 1);
    SeedRunner runner(options);
    for (std::uint64_t seed = options.seeds.first; seed <= options.seeds.last; ++seed) {
        const auto [plan, run, is_repeatable] = runner.outcome_of(seed);
        if (options.shows_trace) print_trace(plan, run, options);
        if (!run.findings.empty()) {
            progress.clear();
            runner.stop();
            report_failure(plan, run, options);
            return 1;
        }
        if (!is_repeatable) {
            progress.clear();
            std::cout << "\nseed " << seed << ": two runs ended with different hashes of their effects\n";
            return 1;
        }
        sums.add(run);
        progress.on_done(sums.runs);
    }
    progress.clear();
    return report_sums(sums, progress.elapsed_seconds(), options.may_be_empty);
}

}  // namespace memberlist::sim
