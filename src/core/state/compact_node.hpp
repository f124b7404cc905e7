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

    Node to_node() const {
        return {.name = std::string(name()),
                .address = address(),
                .meta = to_bytes(meta()),
                .state = state,
                .incarnation = incarnation,
                .versions = versions(),
                .is_unreachable = is_unreachable,
                .state_changed = state_changed};
    }
};

}  // namespace memberlist::core
