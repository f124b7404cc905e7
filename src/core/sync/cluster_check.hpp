// ClusterCheck: judges from a node's member list whether the node belongs to our cluster. The
// result goes to decide_join().
//
// A departed member's address may now belong to another node, even to one with the same name, and
// several hosts may have moved to another cluster together. The node belongs to our cluster if the
// table in its reply lists
//   - us, or another member that is alive on our side, at the address that we know, or
//   - no stranger: only the member that we expect, and others that have failed or left here.
// If the list also has strangers, departed members prove nothing, unless the node has no member of
// our name and its Serf remembers one. Go has no counterpart.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "core/state/node_context.hpp"
#include "core/sync/join_rule.hpp"

namespace memberlist::core {

class ClusterCheck {
public:
    // `name`: the member that we expect at `address`; empty if any will do. `context` outlives this
    // object.
    ClusterCheck(const NodeContext& context, std::string name, const SocketAddress& address);

    // Reads at most SwimConfig::merge_entries_per_step further entries of `reply`, which has to be
    // the same message each time. Returns nullopt until it has read all.
    std::optional<ClusterMatch> advance(const wire::PushPull& reply);

    // --- once there is a verdict ---
    bool lists_us_as_alive() const { return lists_us_as_alive_; }
    Findings findings() const;

private:
    ClusterMatch verdict() const;
    void read(const wire::PushNodeState& node, const SocketAddress& address);

    const NodeContext& context_;
    const std::string name_;
    const SocketAddress address_;
    const bool had_peers_;
    std::size_t next_ = 0;  // the entry to read next
    // The addresses of our failed members that the reply has not listed so far. Filled only if we
    // have no peers.
    std::set<SocketAddress> unlisted_failed_;
    // `oldest_witness_`: the earliest time since which a member has been alive here that the other
    // node lists as dead. `latest_loss_`: when we last lost a member that the other node lists.
    TimePoint oldest_witness_ = TimePoint::max();
    std::optional<TimePoint> latest_loss_;
    bool lists_us_as_alive_ = false;
    bool lists_our_name_ = false;
    bool remembers_us_ = false;
    bool lists_our_side_ = false;
    bool lists_known_ = false;
    bool lists_strangers_ = false;
    bool has_living_peers_ = false;
};

}  // namespace memberlist::core
