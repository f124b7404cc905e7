// SmokePhase: checks, before a simulation injects any faults, that gossip works without help from
// push/pull.
//
// After the faults, the cluster gets so much time to converge that push/pulls alone would suffice.
// So the end of a simulation does not show whether any gossip was sent. This phase runs two checks
// on an undisturbed network:
// - Dissemination: one node updates its metadata. When gossip about it is over, count the nodes
//   that know the update.
// - Refutation: one node is paused until somebody suspects it, then resumed. Before the suspicion
//   could expire, count the accusers that see it alive again, at a higher incarnation.
//
// Gossip picks its targets at random, so the counts of one run prove nothing: sim-run adds them up
// over many seeds and requires a minimum. Two things must hold in every run, and are reported as
// broken rules otherwise: a node stores its own update, and no member is declared dead before a
// suspicion could have expired.
#pragma once

#include <set>

#include "sim/checkers/findings.hpp"
#include "sim/cluster/cluster.hpp"
#include "sim/cluster/sim_delegate.hpp"

namespace memberlist::sim {

struct SmokeResult {
    std::uint64_t expected = 0;   ///< Nodes that should have heard of the metadata update.
    std::uint64_t informed = 0;   ///< Nodes that heard of the update in time.
    std::uint64_t suspected = 0;  ///< Nodes that suspected the paused node.
    std::uint64_t refuted = 0;    ///< Suspecting nodes that heard the refutation in time.
};

// Says which node SmokePhase updates and which it pauses. Every node of the cluster must be running
// and know all others.
struct SmokePlan {
    core::SwimConfig swim;
    std::uint32_t updated_node = 0;
    SimDelegate* delegate = nullptr;  ///< The delegate of `updated_node`; null if it has none.
    std::uint64_t new_meta = 0;
    std::uint32_t paused_node = 0;
};

class SmokePhase final : private Observer {
public:
    // `cluster` and `findings` must outlive this object, and the cluster must not run after this
    // object is destroyed.
    SmokePhase(Cluster& cluster, Findings& findings);

    SmokeResult run(const SmokePlan& plan);

private:
    void wait_for_empty_queues(const SmokePlan& plan);
    void check_dissemination(const SmokePlan& plan);
    void check_refutation(const SmokePlan& plan);
    bool pause_until_suspected(const SmokePlan& plan);
    void run_to(TimePoint end);
    void on_action(HostId host, const endpoint::Action& action, BytesView) override;

    const core::NodeContext& state(std::uint32_t node) const {
        return cluster_.world().process(HostId{node}).state();
    }
    const core::Member* find(std::uint32_t observer, const std::string& subject) const;
    const std::string& name(std::uint32_t node) const { return cluster_.world().host(HostId{node}).name; }
    std::uint32_t nodes() const { return static_cast<std::uint32_t>(cluster_.world().host_count()); }

    Cluster& cluster_;
    Findings& findings_;
    SmokeResult result_;
    std::string watched_;  // the name of the paused node; empty outside the refutation check
    std::set<std::uint32_t> accusers_;
    std::optional<TimePoint> first_suspected_;
};

}  // namespace memberlist::sim
