// OneShotStreams: sends the queued messages of a member that keeps no connections, each on a stream
// of its own. Nothing confirms them. Not thread-safe.
//
// A message is handed to a stream at most once, and at most `open_max` streams are open.
#pragma once

#include "messaging/peer_commons.hpp"

namespace memberlist::messaging {

class OneShotStreams {
public:
    // The most streams to one member at a time. A member may refuse too many from one address
    // (NodeLimits::accepted_streams_per_source).
    static constexpr std::size_t open_max = 16;

    // `commons` and `queue` must outlive this object.
    OneShotStreams(PeerCommons& commons, MessageQueue& queue) : commons_(commons), queue_(queue) {}

    // Opens streams for queued messages. Returns false if a message waits, this member has no
    // stream open, and no stream is free.
    bool send(TimePoint now, Wire& wire);
    // Ends the message that `stream` carried. Returns false if `stream` is not one of ours.
    bool on_written(OpId stream, const Error& result);
    // Cancels the streams whose messages are no longer queued, once those streams have stalled.
    void cancel_unwanted(TimePoint now, Wire& wire);
    TimePoint next_deadline(TimePoint now) const {
        return !empty() && stalls_at_ > now ? stalls_at_ : TimePoint::max();
    }
    bool empty() const { return open_.empty(); }

private:
    PeerCommons& commons_;
    MessageQueue& queue_;
    std::map<OpId, MessageId> open_;
    MessageId last_ = 0;
    TimePoint stalls_at_{};
};

}  // namespace memberlist::messaging
