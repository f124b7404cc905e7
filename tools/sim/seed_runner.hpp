// SeedRunner: runs the seeds of a band side by side, each on one thread, and returns the results in
// the order of the seeds. How many threads there are changes nothing but the time.
#pragma once

#include <atomic>
#include <condition_variable>
#include <map>
#include <mutex>
#include <thread>
#include <vector>

#include "band.hpp"
#include "sim/chaos/seed_run.hpp"

namespace memberlist::sim {

struct SeedOutcome {
    RunPlan plan;
    RunResult result;
    bool is_repeatable = true;  ///< False if a second run had other effects.
};

class SeedRunner {
public:
    // Starts at once. `options` must outlive this object.
    explicit SeedRunner(const BandOptions& options);
    ~SeedRunner() { stop(); }
    SeedRunner(const SeedRunner&) = delete;
    SeedRunner& operator=(const SeedRunner&) = delete;

    // Waits for the outcome of a seed of the band. To be called once per seed, and not after
    // stop().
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

}  // namespace memberlist::sim
