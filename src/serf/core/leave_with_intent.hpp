// LeaveWithIntent: runs the steps in which this node leaves its cluster (Go: serf.go Leave).
//
// Serf announces the leave in a message of its own (the leave intent) before memberlist leaves,
// because a member that hears only of memberlist's leave believes that we failed. A node leaves
// only once. Not thread-safe.
#pragma once

#include <algorithm>
#include <optional>

#include "serf/core/event_outbox.hpp"
#include "serf/core/membership.hpp"

namespace memberlist::serf {

class LeaveWithIntent {
public:
    // The arguments outlive this object.
    LeaveWithIntent(Context& context, Membership& membership, EventOutbox& outbox)
        : context_(context), membership_(membership), outbox_(outbox) {}

    // The sum of the time limits of all phases.
    static Duration longest(const CoreConfig& config) {
        return 3 * config.broadcast_timeout + settling_time + config.leave_propagate_delay;
    }

    // Starts to leave, unless that has been done. A LeaveOver output follows in any case. If
    // `is_silent`, the other members are not told.
    void start(TimePoint now, bool is_silent) {
        if (phase_ == Phase::over) context_.outputs.push_back(outcome_);
        if (has_begun()) return;
        is_silent_ = is_silent;
        outbox_.on_leave(now);
        phase_ = Phase::sending_events;
        deadline_ = now + context_.config.broadcast_timeout;
        on_events_released(now);
    }
    void on_events_released(TimePoint now) {
        if (phase_ == Phase::sending_events && !outbox_.is_sending()) announce(now);
    }
    // A peer's push/pull state has been merged. Every push/pull is an exchange, so that peer has
    // taken our state, too. Only one after LeaveNode counts, which opens streams for that purpose.
    void on_state_exchanged() {
        if (phase_ < Phase::leaving_node) return;
        outbox_.on_handed_over(handed_over_clock_);
        hand_over_end_.reset();
        if (phase_ == Phase::confirming) end();
    }
    void on_intent_sent(TimePoint now, LamportTime intent) {
        if (phase_ != Phase::announcing || intent != intent_) return;
        phase_ = Phase::settling;
        deadline_ = now + (membership_.is_cluster_small() ? direct_settling_time : settling_time);
        membership_.tell_small_cluster(intent_);
    }
    // Call it when memberlist's own leave, which the output LeaveNode asked for, has ended.
    void on_node_left(TimePoint now) {
        if (phase_ != Phase::leaving_node) return;
        phase_ = Phase::lingering;
        deadline_ = now + context_.config.leave_propagate_delay;
    }
    void on_deadline(TimePoint now) {
        if (now < deadline_) return;
        if (phase_ == Phase::sending_events) return announce(now);
        if (phase_ == Phase::lingering) return end_when_confirmed();
        if (phase_ == Phase::confirming) return end();
        // Once more, in case a link has been down until now.
        membership_.tell_small_cluster(intent_);
        leave_node(now);
    }

    bool has_begun() const { return phase_ != Phase::idle; }
    bool is_over() const { return phase_ == Phase::over; }
    TimePoint deadline() const { return deadline_; }

private:
    static constexpr Duration settling_time = std::chrono::milliseconds(500);
    static constexpr Duration direct_settling_time = std::chrono::milliseconds(100);

    enum class Phase : std::uint8_t {
        idle,
        sending_events,  // our user events that wait go first
        announcing,      // we gossip the intent
        settling,        // the members pass the intent on, or our direct intents are on their way
        leaving_node,    // memberlist gossips its own leave
        lingering,       // we answer probes while the news of our leave spreads
        confirming,      // our state is still on its way, with events that nobody has confirmed
        over,
    };

    void announce(TimePoint now) {
        intent_ = membership_.leave(now, is_silent_);
        phase_ = Phase::announcing;
        deadline_ = TimePoint::max();
    }
    void leave_node(TimePoint now) {
        handed_over_clock_ = context_.event_clock.now();
        hand_over_end_ = now + context_.config.broadcast_timeout;
        context_.outputs.push_back(LeaveNode{});
        phase_ = Phase::leaving_node;
        deadline_ = TimePoint::max();
    }
    // Memberlist's leave ends with the ack of a packet, which on a slow link overtakes our state.
    void end_when_confirmed() {
        if (!hand_over_end_ || outbox_.unconfirmed() == 0 || !context_.has_peers()) return end();
        phase_ = Phase::confirming;
        deadline_ = std::max(deadline_, *hand_over_end_);
    }
    void end() {
        outcome_.unsent_events = outbox_.give_up();
        context_.outputs.push_back(outcome_);
        phase_ = Phase::over;
        deadline_ = TimePoint::max();
    }

    Context& context_;
    Membership& membership_;
    EventOutbox& outbox_;
    Phase phase_ = Phase::idle;
    bool is_silent_ = false;
    LeaveOver outcome_;
    LamportTime intent_ = 0;
    LamportTime handed_over_clock_ = 0;  // the event clock at LeaveNode
    // Set from LeaveNode until a member has taken our state: when we stop waiting for that.
    std::optional<TimePoint> hand_over_end_;
    TimePoint deadline_ = TimePoint::max();
};

}  // namespace memberlist::serf
