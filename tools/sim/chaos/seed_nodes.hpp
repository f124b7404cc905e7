// SeedNodes: manages the nodes of a randomized simulation (a "seed run", seed_run.hpp), as a human
// operator would.
//
// The operator starts every process, owns the encryption keys, and records which user messages were
// sent and delivered. Nodes without seeds of their own (Swarm::has_seeds) and nodes that have left
// do not come back by themselves: the operator joins them until they are safely part of the
// cluster.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/chaos/swarm.hpp"
#include "sim/checkers/delivery_checker.hpp"
#include "sim/cluster/cluster.hpp"
#include "sim/cluster/sim_delegate.hpp"

namespace memberlist::sim {

// A leave that has not been announced yet, because the node is handing over its state.
struct UnannouncedLeave {
    OpId operation{};
    TimePoint deadline;
};

// What SeedNodes, the simulated operator, knows about one node.
struct NodeRecord {
    std::string name;
    // Whether the node has joined through a node that never restarts, and so will not forget it.
    bool has_joined = false;
    bool has_left = false;
    bool is_returning = false;  // the node has left, and is now to join again
    std::optional<OpId> join;
    std::optional<UnannouncedLeave> leave;
    std::uint32_t join_target = 0;
    std::shared_ptr<Keyring> keyring;
    std::unique_ptr<SimDelegate> delegate;
    std::uint64_t boots = 0;
};

class SeedNodes final : private Observer {
public:
    static constexpr Duration join_interval = 2s;

    // `cluster`, `swarm` and `findings` must outlive this object, and the cluster must not run
    // after this object is destroyed.
    SeedNodes(Cluster& cluster, const Swarm& swarm, std::uint64_t seed, Findings& findings);

    // Starts `count` nodes, named n0, n1 and so on. Nodes that have not joined the cluster keep
    // trying until stop_joining().
    void start(std::size_t count);
    // Starts the process of a stopped node. The new process may claim to be another release of the
    // library.
    void boot(std::uint32_t node);
    void stop_joining() { is_joining_ = false; }
    bool have_all_joined() const;
    // Makes the node hand over its state and then announce its leave, as api::Leaves does. Returns
    // whether the hand-over waits for a member.
    bool leave(std::uint32_t node);

    std::uint32_t size() const { return static_cast<std::uint32_t>(records_.size()); }
    NodeRecord& at(std::uint32_t node) { return records_.at(node); }
    const NodeRecord& at(std::uint32_t node) const { return records_.at(node); }
    bool is_running(std::uint32_t node) const { return host(node).is_running(); }
    bool is_paused(std::uint32_t node) const { return host(node).is_paused; }
    bool can_act(std::uint32_t node) const { return is_running(node) && !is_paused(node); }

    // Gives every keyring a new key, then makes it the primary one, then removes the old one: the
    // order in which operators rotate keys. `later` runs a step after a delay, or never. Returns
    // false without encryption, or while another rotation is under way.
    using Later = std::function<void(Duration, std::function<void()>)>;
    bool rotate_key(Bytes key, const Later& later);
    // Completes an interrupted key rotation on one node: installs all current keys, and selects the
    // primary key.
    void complete_rotation(std::uint32_t node);

    // These two functions send a user message with a unique payload, and count how often it is
    // delivered. send_reliable() puts a unique number before `payload`, and returns the result.
    std::string send_reliable(const std::string& from, const std::string& to, std::string payload);
    void send_best_effort(const std::string& from, const std::string& to, const std::string& payload);
    // Reports a broken rule if nobody has received the message with this payload.
    void expect_delivery(const std::string& payload) { deliveries_.on_arrival_due(payload); }
    // Makes each running node send the next node a message over a stream, and reports a broken rule
    // for each message that does not arrive. Call it only when no faults are active.
    void check_stream_messages();

private:
    const Host& host(std::uint32_t node) const { return cluster_.world().host(HostId{node}); }
    void announce_leave(std::uint32_t node);
    void keep_joining();
    void try_to_join(std::uint32_t node);
    void join(std::uint32_t node, std::uint32_t target);
    void on_action(HostId host, const endpoint::Action& action, BytesView) override;
    void on_finish(HostId host, const endpoint::Finish& finish);

    Cluster& cluster_;
    const Swarm& swarm_;
    const std::uint64_t seed_;
    DeliveryChecker deliveries_;
    std::uint64_t messages_ = 0;
    std::vector<NodeRecord> records_;
    std::vector<Bytes> keys_;  // the current encryption keys, primary first
    bool is_joining_ = true;
};

}  // namespace memberlist::sim
