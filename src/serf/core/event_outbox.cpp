#include "serf/core/event_outbox.hpp"

#include "base/advice.hpp"
#include "serf/core/codec.hpp"

namespace memberlist::serf {

namespace {

// The error has Go Serf's wording, because clients of Serf's RPC look for that text.
Error too_large(const char* event, std::size_t bytes_max, const char* when) {
    return {Errc::message_too_large, std::string(event) + ' ' + user_event_size_exceeded + ' ' +
                                         std::to_string(bytes_max) + " bytes " + when + " encoding"};
}

}  // namespace

UserEventMessage EventOutbox::Unsent::at(LamportTime time) const {
    return {.time = time,
            .name = name,
            .payload = payload.empty() ? NilableBytes() : NilableBytes(payload),
            .coalesce = coalesce};
}

Result<void> EventOutbox::add(std::string_view name, BytesView payload, bool coalesce) {
    const std::size_t bytes_max = context_.config.user_event_bytes_max;
    if (name.size() + payload.size() > bytes_max) return too_large("user event", bytes_max, "before");
    Unsent event{std::string(name), to_bytes(payload), coalesce};
    if (encode_message(MessageType::user_event, event.at(context_.event_clock.now())).size() > bytes_max)
        return too_large("encoded user event", bytes_max, "after");
    if (waiting_.size() >= CoreLimits::unsent_events)
        return Error{Errc::limit_exceeded, std::to_string(CoreLimits::unsent_events) +
                                               " user events wait to be gossiped; send more slowly"};
    waiting_.push_back(std::move(event));
    return {};
}

void EventOutbox::release(TimePoint now) {
    while (!waiting_.empty() && has_room(now)) send_oldest(now);
}

void EventOutbox::release_for_hand_over(TimePoint now) {
    if (context_.contact == Contact::seeking) return;
    while (!waiting_.empty() && context_.broadcasts.events() < CoreLimits::history_slots) send_oldest(now);
}

void EventOutbox::send_oldest(TimePoint now) {
    const UserEventMessage event = waiting_.front().at(context_.event_clock.now());
    context_.broadcasts.queue_event(encode_message(MessageType::user_event, event));
    context_.event_clock.tick();
    events_.on_event(now, event);
    waiting_.pop_front();
}

// The queue also holds the events that we pass on, so several senders share the cluster's pace. One
// event per round goes in any case, because a Go member may keep the queue full for good.
bool EventOutbox::has_room(TimePoint now) {
    // A longer queue is no faster, and the members then pass on too few copies of each event.
    constexpr std::size_t queued_max = 64;
    if (context_.contact == Contact::seeking) return false;
    return context_.broadcasts.events() < queued_max || !context_.has_peers() || beside_full_queue_.take(now);
}

}  // namespace memberlist::serf
