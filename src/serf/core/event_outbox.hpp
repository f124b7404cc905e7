// EventOutbox: holds the application's user events until gossip can carry them.
//
// Members ignore an event whose Lamport time is 512 behind their clock, or from before their join.
// So an event gets its time only when it leaves the outbox: after we have learned the cluster's
// clock, and while the gossip queue is short. Go queues each event at once (serf.go UserEvent), and
// loses most of a burst. Not thread-safe.
#pragma once

#include <deque>
#include <utility>

#include "serf/core/user_events.hpp"

namespace memberlist::serf {

class EventOutbox {
public:
    // The arguments outlive this object.
    EventOutbox(Context& context, UserEvents& events)
        : context_(context), events_(events), beside_full_queue_(1, context.config.gossip_interval) {}

    // After the errors `message_too_large` and `limit_exceeded`, the event is not kept.
    Result<void> add(std::string_view name, BytesView payload, bool coalesce);
    // Gossips the events that may go now, and handles them on this node, too.
    void release(TimePoint now);
    // For a node that is about to leave: also sends as many further events as its state can hold,
    // which it hands over to other members.
    void release_for_hand_over(TimePoint now);
    // Forgets the events that wait, and returns their number.
    std::size_t give_up() { return std::exchange(waiting_, {}).size(); }
    std::size_t size() const { return waiting_.size(); }

private:
    struct Unsent {
        std::string name;
        Bytes payload;
        bool coalesce = false;

        UserEventMessage at(LamportTime time) const;
    };

    bool has_room(TimePoint now);
    void send_oldest(TimePoint now);

    Context& context_;
    UserEvents& events_;
    std::deque<Unsent> waiting_;
    RateLimit beside_full_queue_;
};

}  // namespace memberlist::serf
