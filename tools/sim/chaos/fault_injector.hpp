// FaultInjector: applies a list of planned faults (fault_plan.hpp) to a simulated cluster, each at
// its time.
#pragma once

#include <cstdint>

#include "sim/chaos/fault_plan.hpp"
#include "sim/chaos/seed_nodes.hpp"

namespace memberlist::sim {

struct FaultCounters {
    std::uint64_t partitions = 0;
    std::uint64_t crashes = 0;
    std::uint64_t restarts = 0;
    std::uint64_t pauses = 0;
    std::uint64_t moves = 0;
    std::uint64_t leaves = 0;
    std::uint64_t hand_overs = 0;  ///< Leaves that first waited for a member to take their state.
    std::uint64_t rotations = 0;
    std::uint64_t skews = 0;  ///< Clocks that run fast or slow.
    std::uint64_t clock_steps = 0;
    std::uint64_t slow_links = 0;
    std::uint64_t zones = 0;  ///< The number of network zones, minus one.
};

class FaultInjector {
public:
    // All three arguments must outlive this object, and the cluster must not run after this object
    // is destroyed.
    FaultInjector(Cluster& cluster, SeedNodes& nodes, const Swarm& swarm)
        : cluster_(cluster), nodes_(nodes), swarm_(swarm) {}

    // Divides the network into zones, degrades its links to the `chaos` profiles in Swarm, and
    // schedules the faults. `faults` must outlive this object.
    void begin(const std::vector<Fault>& faults);
    // Cancels all faults and recoveries that are still scheduled. The state of the network stays as
    // it is.
    void end() { is_active_ = false; }
    // Gives every clock a rate of its own.
    void skew_clocks(Rng rng);

    const FaultCounters& counters() const { return counters_; }

private:
    void inject_fault(const Fault& fault);
    void crash(const Fault& fault);
    void restart(const Fault& fault);
    void leave(const Fault& fault);
    void pause(const Fault& fault);
    void step_clock(const Fault& fault);
    void block(const Fault& fault);
    void partition(const Fault& fault);
    void flap(const Fault& fault, Duration rest);
    void slow_down(const Fault& fault);
    void lose_packets(const Fault& fault);
    void rotate_key(const Fault& fault);
    void call_api(const Fault& fault);
    void send_messages(const Fault& fault);
    void join_and_cancel(const Fault& fault);
    void later(Duration wait, std::function<void()> call);

    Cluster& cluster_;
    SeedNodes& nodes_;
    const Swarm& swarm_;
    FaultCounters counters_;
    std::uint64_t partition_ = 0;  // the number of the latest partition
    bool is_active_ = false;
};

}  // namespace memberlist::sim
