// Decides whether a stream has failed only because one of its two nodes is leaving the cluster,
// which is not worth an error in the log.
#pragma once

#include "core/state/node_context.hpp"

namespace memberlist::endpoint {

// Whether a leave explains why a stream to `member` has failed: either the member has left, or we
// are leaving, and may therefore have missed the news of the member's leave. Go logs an error all
// the same (state.go probeNode, pushPull).
inline bool leave_explains_failure(const core::NodeContext& us, std::string_view member) {
    const auto id = us.members.find(member);
    return us.is_leaving || (id && us.members[*id].state == NodeState::left);
}

}  // namespace memberlist::endpoint
