#include "core/sync/cluster_check.hpp"

#include <algorithm>

namespace memberlist::core {

std::optional<LookVerdict> ClusterCheck::advance(const wire::PushPull& reply) {
    const std::size_t end = std::min(reply.nodes.size(), next_ + context_.config.merge_entries_per_step);
    for (; next_ < end; ++next_) {
        const wire::PushNodeState& node = reply.nodes[next_];
        const auto address = context_.address_in(node.address.bytes, node.port);
        if (!address) continue;
        if (node.name == name_ && *address == address_) {
            lists_itself_ = true;
        } else if (is_known(node.name, *address)) {
            return LookVerdict::ours;
        } else if (!context_.former.contains(node.name, *address)) {
            lists_strangers_ = true;
        }
    }
    if (next_ < reply.nodes.size()) return std::nullopt;
    return lists_itself_ && !lists_strangers_ ? LookVerdict::ours : LookVerdict::foreign;
}

bool ClusterCheck::is_known(std::string_view name, const SocketAddress& address) const {
    const auto id = context_.members.find(name);  // ourselves included
    if (id && context_.members[*id].address() == address) return true;
    return context_.lost.contains(name, address);
}

}  // namespace memberlist::core
