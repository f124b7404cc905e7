// CompactNode: a Node in 24 bytes, plus a description that all copies share.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/state/description.hpp"
#include "memberlist/node.hpp"
#include "memberlist/time.hpp"

namespace memberlist::core {

struct CompactNode {
    Description description;
    TimePoint state_changed{};
    std::uint32_t incarnation = 0;
    NodeState state = NodeState::dead;
    /// The member's suspicion has run out, but Config::unreachable_first keeps it from being
    /// declared dead yet.
    bool is_unreachable = false;

    std::string_view name() const { return description.name(); }
    const SocketAddress& address() const { return description.address(); }
    BytesView meta() const { return description.meta(); }
    const ProtocolVersions& versions() const { return description.versions(); }

    bool is_gone() const { return state == NodeState::dead || state == NodeState::left; }

    // Allocates only if the name or the metadata of `node` have too little room.
    void copy_to(Node& node) const {
        node.name.assign(name());
        node.address = address();
        node.meta.assign(meta().begin(), meta().end());
        node.state = state;
        node.incarnation = incarnation;
        node.versions = versions();
        node.is_unreachable = is_unreachable;
        node.state_changed = state_changed;
    }
    Node to_node() const {
        Node node;
        copy_to(node);
        return node;
    }
};

}  // namespace memberlist::core
