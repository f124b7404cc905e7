// Leave: tells the cluster that we leave (Go: memberlist.go Leave). Done when it has been gossiped
// and a member has confirmed it (core/gossip/broadcast_waits.hpp).
#pragma once

#include "memberlist/operation.hpp"
#include "memberlist/result.hpp"

namespace memberlist::endpoint {

struct OperationContext;

struct Leave {
    static constexpr const char* starter = "start_leave()";
    Duration timeout{};

    Result<void> start(OperationContext& context, OpId id) const;
};

}  // namespace memberlist::endpoint
