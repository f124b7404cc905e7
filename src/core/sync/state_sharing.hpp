// StateSharing: gives the upper layer's state to many members at once, in a round of push/pulls.
// Serf does so for user events that gossip would lose. Go has no counterpart.
//
// These push/pulls are no joins, and list no member but ourselves. The layer waits for a round, so
// a silent member must not hold up one round after another: a member that has missed its last
// push/pull is asked again, but not awaited. Not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/state/node_context.hpp"

namespace memberlist::core {

class StateSharing {
public:
    explicit StateSharing(NodeContext& context) : context_(context) {}

    // Begins a round with up to `members_max` members that are alive, whose streams end at
    // `deadline`. The Finish of `operation` tells the round's Reach. A round that is still open
    // ends first.
    void start(OpId operation, std::optional<TimePoint> deadline, std::size_t members_max, Effects& out);
    void on_stream_over(const StartPushPull& stream, bool is_complete, Effects& out);
    // Ends the round with the Reach that it has so far.
    void finish(Effects& out, std::error_code error = {});
    // Calls finish() if the round belongs to `operation`.
    void cancel(OpId operation, Effects& out) {
        if (round_ && round_->operation == operation) finish(out);
    }

private:
    struct Round {
        OpId operation;
        Reach reach;  // each member counts as missed until it has merged our state
    };

    void finish_if_settled(Effects& out);

    NodeContext& context_;
    std::optional<Round> round_;
    // The members to which a stream is open, each with the operation of its round. A member has at
    // most one, so that the streams to a silent member do not pile up.
    std::map<std::string, OpId> streams_;
    std::set<std::string> late_;  // the members whose last stream has failed
};

}  // namespace memberlist::core
