// CollectedReplies: gathers the replies to a query for a caller that waits. Thread-safe.
#pragma once

#include <utility>

#include "base/fork.hpp"
#include "serf/query.hpp"

namespace memberlist::serf {

class CollectedReplies {
public:
    // Returns true for the last reply of the query.
    bool add(const QueryReply& reply) {
        const std::lock_guard lock(mutex_);
        if (reply.kind == QueryReply::Kind::ack) replies_.acks.push_back(reply.from);
        if (reply.kind == QueryReply::Kind::answer) replies_.answers.emplace(reply.from, reply.payload);
        return reply.kind == QueryReply::Kind::end;
    }
    // Returns the replies so far.
    QueryReplies take() {
        const std::lock_guard lock(mutex_);
        return std::exchange(replies_, {});
    }

private:
    Mutex mutex_;  // guards the member below
    QueryReplies replies_;
};

}  // namespace memberlist::serf
