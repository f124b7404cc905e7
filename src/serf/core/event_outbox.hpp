// EventOutbox: holds the application's user events until another member has them.
//
// Members ignore an event whose Lamport time is 512 behind their clock, or from before their join.
// So an event gets its time only when it is sent: after we have learned the cluster's clock, while
// the gossip queue is short, and while members answer. Go queues each event at once (serf.go
// UserEvent), and loses most of a burst, or of the events that it sends while it is cut off.
//
// An event first waits, and is then sent and unconfirmed (UnconfirmedEvents). A node that is cut
// off cannot tell whether it is the last survivor. It therefore reports its events to itself at
// once, and keeps them to be sent when the others are back. Not thread-safe.
#pragma once

#include <deque>
#include <optional>

#include "serf/core/user_events.hpp"

namespace memberlist::serf {

class EventOutbox {
public:
    // The arguments outlive this object.
    EventOutbox(Context& context, UserEvents& events)
        : context_(context),
          events_(events),
          unconfirmed_(events.unconfirmed()),
          beside_full_queue_(1, context.config.gossip_interval) {}

    // After the errors `message_too_large` and `limit_exceeded`, the event is not kept.
    Result<void> add(TimePoint now, std::string_view name, BytesView payload, bool coalesce);
    // Gossips the events that may go now, and handles them on this node, too.
    void release(TimePoint now);
    // Call it with each push/pull state of a peer, before that state is merged.
    void before_merge(BytesView state);

    // --- for a node that leaves or stops ---
    // Sends as many further events as our state can hold, which we hand over to other members.
    void release_for_hand_over(TimePoint now);
    bool is_handing_over() const { return was_cut_off_at_leave_.has_value(); }
    // A member has taken a state that we made when our event clock stood at `clock`, or later.
    void on_handed_over(LamportTime clock);
    // Forgets the events that are unsent or unconfirmed, and returns their number.
    std::size_t give_up();

    std::size_t unsent() const { return kept_.size() + waiting_.size(); }
    std::size_t unconfirmed() const { return unconfirmed_.size(); }
    // Whether events are unsent, apart from those that are kept until we have a peer again.
    bool is_sending() const { return !waiting_.empty() || (!kept_.empty() && context_.has_peers()); }

private:
    struct Kept {
        OwnEvent event;
        LamportTime reported_as = 0;
        TimePoint since;
    };

    bool has_room(TimePoint now);
    void send_oldest(TimePoint now);
    void repeat_overdue();
    void keep_waiting(TimePoint now);
    void make_kept_past();
    LamportTime lag() const { return unconfirmed_.lag(context_.event_clock.now()); }

    Context& context_;
    UserEvents& events_;
    UnconfirmedEvents& unconfirmed_;
    std::deque<Kept> kept_;  // older than all in `waiting_`
    std::deque<OwnEvent> waiting_;
    RateLimit beside_full_queue_;
    // Set by release_for_hand_over(): whether we were cut off then. The leave forgets the
    // members of the snapshot, which must not make our events look delivered.
    std::optional<bool> was_cut_off_at_leave_;
};

}  // namespace memberlist::serf
