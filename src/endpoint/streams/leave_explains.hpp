// Tells the failures of streams that belong to a clean stop from those that are worth an error.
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
