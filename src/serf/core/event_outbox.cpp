#include "serf/core/event_outbox.hpp"

#include <utility>

#include "base/advice.hpp"
#include "serf/core/codec.hpp"
#include "serf/core/state_codec.hpp"

namespace memberlist::serf {

namespace {

// An unconfirmed event is gossiped once more when it is this far behind the clock, which is shortly
// before the members would ignore it.
constexpr LamportTime overdue_lag = CoreLimits::history_slots * 3 / 4;
// We pause after this many events without an answer, because failure detection takes longer than
// gossip needs for 512 events. With the events that were under way when the silence began, they
// stay below `overdue_lag`, so that none is repeated into the same silence.
constexpr std::size_t sent_into_silence_max = overdue_lag / 2;
// In a full outbox, an event that has been kept for this long makes room. The last survivor can
// thus send faster than gossip could, while a burst is refused instead of lost.
constexpr Duration kept_at_least = std::chrono::minutes(1);

// The error has Go Serf's wording, because clients of Serf's RPC look for that text.
Error too_large(const char* event, std::size_t bytes_max, const char* when) {
    return {Errc::message_too_large, std::string(event) + ' ' + user_event_size_exceeded + ' ' +
                                         std::to_string(bytes_max) + " bytes " + when + " encoding"};
}

}  // namespace

Result<void> EventOutbox::add(TimePoint now, std::string_view name, BytesView payload, bool coalesce) {
    const std::size_t bytes_max = context_.config.user_event_bytes_max;
    if (name.size() + payload.size() > bytes_max) return too_large("user event", bytes_max, "before");
    OwnEvent event{std::string(name), to_bytes(payload), coalesce};
    if (encode_message(MessageType::user_event, event.at(context_.event_clock.now())).size() > bytes_max)
        return too_large("encoded user event", bytes_max, "after");
    if (unsent() >= CoreLimits::unsent_events) {
        if (is_sending() || now - kept_.front().since < kept_at_least)
            return Error{Errc::limit_exceeded, std::to_string(CoreLimits::unsent_events) +
                                                   " user events wait to be gossiped; send more slowly"};
        context_.drop(Limit::own_events, kept_.front().event.name);
        kept_.pop_front();
    }
    waiting_.push_back(std::move(event));
    return {};
}

void EventOutbox::release(TimePoint now) {
    if (context_.contact == Contact::seeking) return;
    if (context_.has_peers()) {
        while (unsent() > 0 && has_room(now)) send_oldest(now);
        return repeat_overdue();
    }
    if (context_.is_cut_off() || was_cut_off_at_leave_.value_or(false)) return keep_waiting(now);
    // We are the whole cluster, so no member lacks an event.
    make_kept_past();
    while (!waiting_.empty()) send_oldest(now);
    unconfirmed_.forget(0, context_.event_clock.now());
    unconfirmed_.on_answer();
}

// --- with peers ----------------------------------------------------------------------------------

// The queue also holds the events that we pass on, so several senders share the cluster's pace. One
// event per round goes in any case, because a Go member may keep the queue full for good.
bool EventOutbox::has_room(TimePoint now) {
    // A longer queue is no faster, and the members then pass on too few copies of each event.
    constexpr std::size_t queued_max = 64;
    if (unconfirmed_.sent_into_silence() >= sent_into_silence_max) return false;
    // Nothing may push an event out of the state that we hand over.
    if (is_handing_over() && lag() >= CoreLimits::history_slots) return false;
    return context_.broadcasts.events() < queued_max || beside_full_queue_.take(now);
}

void EventOutbox::send_oldest(TimePoint now) {
    const bool is_reported = !kept_.empty();
    const OwnEvent& event = is_reported ? kept_.front().event : waiting_.front();
    const UserEventMessage message = event.at(context_.event_clock.now());
    context_.broadcasts.queue_event(encode_message(MessageType::user_event, message));
    context_.event_clock.tick();
    unconfirmed_.add(message.time, event);
    events_.remember_ours(message);
    if (is_reported) return kept_.pop_front();
    events_.report(now, message);
    waiting_.pop_front();
}

// The repetition keeps the event's time, so a member that has the event ignores it, and does not
// confirm it either. So we wait for no confirmation after that.
void EventOutbox::repeat_overdue() {
    if (is_handing_over()) return;  // the leave needs a confirmation of each
    while (lag() > overdue_lag) {
        const bool is_outdated = lag() > CoreLimits::history_slots;
        const auto [time, event] = unconfirmed_.take_oldest();
        if (is_outdated) {
            context_.drop(Limit::own_events, event.name);
        } else {
            context_.broadcasts.queue_event(encode_message(MessageType::user_event, event.at(time)));
        }
    }
}

// --- without peers -------------------------------------------------------------------------------

// Each event takes a time of its own, unless the clock would then outdate the unconfirmed ones.
void EventOutbox::keep_waiting(TimePoint now) {
    for (LamportClock& clock = context_.event_clock; !waiting_.empty(); waiting_.pop_front()) {
        const LamportTime time = lag() < overdue_lag ? clock.tick() : clock.now() - 1;
        kept_.push_back({waiting_.front(), time, now});
        events_.report(now, waiting_.front().at(time));
    }
}

// A peer that does not remember us is new, or has restarted without a snapshot. It must not run the
// events from before its join, which may be hours old. Our seeds are the exception, because the
// events were meant for their cluster.
void EventOutbox::before_merge(BytesView state) {
    unconfirmed_.on_answer();
    if (kept_.empty() || context_.has_peers() || context_.misses_its_seeds() ||
        state_has_member(state, context_.config.name))
        return;
    for (std::size_t i = CoreLimits::history_slots; i < kept_.size(); ++i) context_.drop(Limit::own_events);
    make_kept_past();
}

// Puts the kept events into our history with the times under which we have reported them, as Go
// would have. Newcomers skip them, and a member that returns later gets the latest in a push/pull.
void EventOutbox::make_kept_past() {
    for (; !kept_.empty(); kept_.pop_front()) {
        if (kept_.size() <= CoreLimits::history_slots)
            events_.remember_ours(kept_.front().event.at(kept_.front().reported_as));
    }
}

// --- leaving -------------------------------------------------------------------------------------

void EventOutbox::release_for_hand_over(TimePoint now) {
    was_cut_off_at_leave_ = context_.is_cut_off();
    if (context_.contact == Contact::seeking || !context_.has_peers()) return;
    constexpr std::size_t slots = CoreLimits::history_slots;
    while (unsent() > 0 && context_.broadcasts.events() < slots && lag() < slots) send_oldest(now);
}

// Our clock is not behind that member's, because its answer has been merged.
void EventOutbox::on_handed_over(LamportTime clock) {
    const LamportTime now = context_.event_clock.now();
    unconfirmed_.forget(now - std::min<LamportTime>(now, CoreLimits::history_slots), clock);
}

std::size_t EventOutbox::give_up() {
    return std::exchange(kept_, {}).size() + std::exchange(waiting_, {}).size() +
           std::exchange(unconfirmed_, {}).size();
}

}  // namespace memberlist::serf
