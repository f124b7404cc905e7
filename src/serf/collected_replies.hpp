// CollectedReplies: gathers the replies to a query for a caller that waits. Thread-safe.
#pragma once

#include <cstddef>
#include <utility>

#include "base/fork.hpp"
#include "serf/query.hpp"

namespace memberlist::serf {

class CollectedReplies {
public:
    // `enough`: how many answers the caller waits for; 0 for all.
    explicit CollectedReplies(std::size_t enough) : enough_(enough) {}

    // Returns true for the one reply that completes the collection. Ignores later ones.
    bool add(const QueryReply& reply) {
        const std::lock_guard lock(mutex_);
        if (is_complete_) return false;
        if (reply.kind == QueryReply::Kind::ack) replies_.acks.push_back(reply.from);
        if (reply.kind == QueryReply::Kind::answer) replies_.answers.emplace(reply.from, reply.payload);
        const bool has_enough = enough_ > 0 && replies_.answers.size() == enough_;
        is_complete_ = has_enough || reply.kind == QueryReply::Kind::end;
        return is_complete_;
    }
    // Returns the replies so far.
    QueryReplies take() {
        const std::lock_guard lock(mutex_);
        return std::exchange(replies_, {});
    }

private:
    const std::size_t enough_;
    Mutex mutex_;  // guards the members below
    QueryReplies replies_;
    bool is_complete_ = false;
};

}  // namespace memberlist::serf
