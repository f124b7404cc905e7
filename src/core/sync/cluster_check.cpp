#include "core/sync/cluster_check.hpp"

#include <algorithm>

namespace memberlist::core {

ClusterCheck::ClusterCheck(const NodeContext& context, std::string name, const SocketAddress& address)
    : context_(context), name_(std::move(name)), address_(address), had_peers_(context.has_peers()) {
    if (had_peers_) return;
    for (const LostMember& member : context.former.all()) {
        if (!member.has_left) unlisted_failed_.insert(member.address);
    }
}

std::optional<ClusterMatch> ClusterCheck::advance(const wire::PushPull& reply) {
    const std::size_t end = std::min(reply.nodes.size(), next_ + context_.config.merge_entries_per_step);
    for (; next_ < end; ++next_) {
        const wire::PushNodeState& node = reply.nodes[next_];
        if (const auto address = context_.address_in(node.address.bytes, node.port)) read(node, *address);
    }
    if (next_ < reply.nodes.size()) return std::nullopt;
    remembers_us_ = lists_known_ && !lists_our_name_ && context_.layer->is_remembered_in(reply.user_state);
    return verdict();
}

ClusterMatch ClusterCheck::verdict() const {
    if (lists_our_side_ || (latest_loss_ && oldest_witness_ <= *latest_loss_) || remembers_us_)
        return ClusterMatch::ours;
    if (!lists_known_) return has_living_peers_ ? ClusterMatch::foreign_with_peers : ClusterMatch::foreign;
    if (had_peers_ && next_ == 1) return ClusterMatch::alone;
    return lists_strangers_ ? ClusterMatch::ambiguous : ClusterMatch::ours;
}

void ClusterCheck::read(const wire::PushNodeState& node, const SocketAddress& address) {
    const auto is_listed_as = [&](NodeState state) { return node.state == static_cast<std::int64_t>(state); };
    const bool is_living = is_listed_as(NodeState::alive) || is_listed_as(NodeState::suspect);
    if (is_living && address != address_) has_living_peers_ = true;
    unlisted_failed_.erase(address);
    const auto id = context_.members.find(node.name);
    if (id == context_.self) lists_our_name_ = true;
    const bool is_in_table = id && context_.members[*id].address() == address;
    if (is_in_table && *id == context_.self) {
        lists_our_side_ = true;
        lists_us_as_alive_ = is_listed_as(NodeState::alive);
    } else if (is_in_table && context_.members[*id].state == NodeState::alive) {
        // A member that is alive here but gone in the other node's list may have moved from that
        // cluster to ours. It shows that the node belongs to our cluster only if it was alive here
        // before the partition.
        if (is_listed_as(NodeState::dead))
            oldest_witness_ = std::min(oldest_witness_, context_.members[*id].state_changed);
        if (is_living) lists_our_side_ = true;
    } else if (context_.former.contains(node.name, address)) {
        lists_known_ = true;
        const LostMember& former = *context_.former.find(node.name);
        if (!former.has_left) latest_loss_ = std::max(latest_loss_.value_or(former.lost), former.lost);
    } else if (is_in_table || context_.lost.contains(node.name, address) ||
               (node.name == name_ && address == address_)) {
        lists_known_ = true;
    } else {
        lists_strangers_ = true;
    }
}

Findings ClusterCheck::findings() const {
    const auto is_omitted = [&](MemberId id) {
        return id != context_.self && unlisted_failed_.contains(context_.members[id].address());
    };
    return {.verdict = verdict(),
            .is_alone = next_ == 1,
            .had_peers = had_peers_,
            .lists_failed = latest_loss_.has_value(),
            .omits_failed = !unlisted_failed_.empty(),
            .omits_recently_failed = !had_peers_ && std::ranges::any_of(context_.members.all(), is_omitted)};
}

}  // namespace memberlist::core
