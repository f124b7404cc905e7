#include "core/sync/cluster_check.hpp"

#include <algorithm>

namespace memberlist::core {

Error staying_apart_from(const SocketAddress& address) {
    return {Errc::refused_by_policy,
            "the node there may belong to another cluster by now; if it belongs to ours, call join() or run "
            "'memberlist-agent join " +
                address.to_string() + "'"};
}

ClusterCheck::ClusterCheck(const NodeContext& context, std::string name, const SocketAddress& address)
    : context_(context), name_(std::move(name)), address_(address), had_peers_(context.has_company()) {
    if (had_peers_) return;
    for (const LostMember& member : context.former.all()) {
        if (!member.has_left) unlisted_failed_.insert(member.address);
    }
}

std::optional<LookVerdict> ClusterCheck::advance(const wire::PushPull& reply) {
    const std::size_t end = std::min(reply.nodes.size(), next_ + context_.config.merge_entries_per_step);
    for (; next_ < end; ++next_) {
        const wire::PushNodeState& node = reply.nodes[next_];
        if (const auto address = context_.address_in(node.address.bytes, node.port)) read(node, *address);
    }
    if (next_ < reply.nodes.size()) return std::nullopt;
    if (lists_our_side_ || oldest_witness_ <= latest_loss_) return LookVerdict::ours;
    if (!lists_known_) return LookVerdict::foreign;
    if (context_.layer != nullptr && !lists_our_name_ && context_.layer->is_remembered_in(reply.user_state))
        return LookVerdict::ours;
    if (had_peers_ && is_peer_alone()) return LookVerdict::alone;
    return lists_strangers_ ? LookVerdict::ambiguous : LookVerdict::ours;
}

void ClusterCheck::read(const wire::PushNodeState& node, const SocketAddress& address) {
    const auto is_listed_as = [&](NodeState state) { return node.state == static_cast<std::int64_t>(state); };
    unlisted_failed_.erase(address);
    const auto id = context_.members.find(node.name);
    if (id == context_.self) lists_our_name_ = true;
    const bool is_in_table = id && context_.members[*id].address() == address;
    if (is_in_table && *id == context_.self) {
        lists_our_side_ = true;
        lists_us_as_alive_ = is_listed_as(NodeState::alive);
    } else if (is_in_table && context_.members[*id].state == NodeState::alive) {
        // One that has gone there may have moved from that cluster to ours, unless we had it before
        // the partition.
        if (is_listed_as(NodeState::dead))
            oldest_witness_ = std::min(oldest_witness_, context_.members[*id].state_changed);
        if (is_listed_as(NodeState::alive) || is_listed_as(NodeState::suspect)) lists_our_side_ = true;
    } else if (context_.former.contains(node.name, address)) {
        lists_known_ = true;
        const LostMember& former = *context_.former.find(node.name);
        if (!former.has_left) latest_loss_ = std::max(latest_loss_, former.lost);
    } else if (is_in_table || context_.lost.contains(node.name, address) ||
               (node.name == name_ && address == address_)) {
        lists_known_ = true;
    } else {
        lists_strangers_ = true;
    }
}

// A failed member whose address the node lists is in its cluster already, or has been replaced. Any
// other one may be behind a partition. We give these up only for a cluster that has some of our
// members, and only once we have stopped gossiping to them. Serf's members would go on dialing
// us, so with Serf, that cluster must have one of the members that failed.
bool ClusterCheck::would_make_us_a_bridge() const {
    if (had_peers_ || context_.has_company()) return true;
    if (unlisted_failed_.empty()) return false;
    const bool has_healing = context_.config.heal_interval > Duration::zero();
    const bool is_familiar = has_healing ? lists_known_ : latest_loss_ != TimePoint::min();
    return !is_familiar || std::ranges::any_of(context_.members.all(), [&](MemberId id) {
        return id != context_.self && unlisted_failed_.contains(context_.members[id].address());
    });
}

}  // namespace memberlist::core
