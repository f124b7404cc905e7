// EventOutbox: sends the application's user events, and keeps the clock from outdating them.
//
// As in Go (serf.go UserEvent), an event gets its Lamport time, is reported to us and is queued for
// gossip at once. But members ignore an event from before their join, or 512 behind their clock, so
// Go loses most of a burst. We differ from Go in three ways:
// - Until a seed has answered, we do not know the cluster's clock, and events wait.
// - Before the clock outdates many of our events, we share them: each member gets our state in a
//   push/pull. Further events wait for that round. A node that stops shares its last events, too.
// - Where we cannot share, we refuse an event that would outdate one that was never gossiped.
// Not thread-safe.
#pragma once

#include <deque>
#include <optional>

#include "base/seams/upper_layer.hpp"
#include "serf/core/user_events.hpp"

namespace memberlist::serf {

class EventOutbox {
public:
    // The arguments outlive this object.
    EventOutbox(Context& context, UserEvents& events)
        : context_(context), events_(events), unconfirmed_(events.unconfirmed()) {}

    // After the errors `message_too_large` and `limit_exceeded`, the event is not kept.
    Result<void> add(TimePoint now, std::string_view name, BytesView payload, bool coalesce);
    // Sends the events that may go now, and begins a round of sharing if one is due.
    void release(TimePoint now);
    // Call it with each message that gossip takes.
    void on_gossiped(BytesView message);
    // The round that the output ShareState has asked for is over. Call release() next.
    void on_shared(TimePoint now, Reach reach);
    // For a node that stops. The output HandedOver follows, after release().
    void hand_over(OpId operation) { stop_ = operation; }

    // --- for a node that leaves ---
    void on_leave(TimePoint now);
    // A member has taken a state that we made when our event clock stood at `clock`, or later.
    void on_handed_over(LamportTime clock);
    // Forgets the events that are unsent or unconfirmed. Returns their number, with the lost ones.
    std::size_t give_up();

    std::size_t unsent() const { return waiting_.size(); }
    std::size_t unconfirmed() const { return unconfirmed_.size(); }
    // Whether events are unsent or being shared, apart from those that wait for failed seeds.
    bool is_sending() const {
        return sharing_ != Sharing::idle || waiting_.size() > (context_.has_peers() ? 0 : reported_);
    }

private:
    enum class Sharing : std::uint8_t {
        idle,
        after_batch,     // the rest of a burst is to be shared once it ends
        gossip_at_stop,  // the last round has reached nobody, so the stop waits for gossip
        batch,           // this and the next states: a round is open
        rest,
        at_stop,
    };

    Result<void> make_room(TimePoint now);
    void send_waiting(TimePoint now);
    void send_oldest(TimePoint now);
    void forget_outdated(TimePoint now);
    bool must_wait(TimePoint now) const;
    bool may_share(TimePoint now) const;
    bool would_outdate_ungossiped() const;
    void share(Sharing round);
    bool is_leaving() const { return was_cut_off_at_leave_.has_value(); }
    LamportTime first_in_state() const;

    Context& context_;
    UserEvents& events_;
    std::map<LamportTime, OwnEvent>& unconfirmed_;
    std::deque<OwnEvent> waiting_;
    std::size_t reported_ = 0;  // this many of the oldest in `waiting_` have been reported to us
    TimePoint last_sent_;

    Sharing sharing_ = Sharing::idle;
    // Our events before this time have been shared or confirmed. The later ones are the batch.
    LamportTime batch_start_ = 0;
    LamportTime round_clock_ = 0;  // the event clock when the last round began
    std::size_t sent_since_round_ = 0;
    std::optional<TimePoint> held_since_;  // since when events have waited without a break
    TimePoint paused_until_;
    RateLimit warnings_{1, std::chrono::minutes(1)};
    OpId stop_{};  // zero unless a hand-over is under way

    std::size_t lost_ = 0;  // outdated before they were gossiped, or unconfirmed during the leave
    TimePoint last_loss_;
    // Set by on_leave(). A leave forgets the snapshot's members, which still lack our events.
    std::optional<bool> was_cut_off_at_leave_;
};

}  // namespace memberlist::serf
