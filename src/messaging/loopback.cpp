#include "messaging/loopback.hpp"

namespace memberlist::messaging {

void Loopback::advance(TimePoint now) {
    MessageQueue::Messages& messages = queue_.messages();
    while (queue_.has_any_up_to(last_handed_)) {
        const MessageId oldest = messages.begin()->first;
        const StatusCode status = deliveries_.status_of({channel_, oldest});
        if (status == StatusCode::held) break;
        queue_.end(oldest, {.boot_id = context_.boot_id(), .status = status});
        deliveries_.forget_before({channel_, oldest + 1});
    }
    queue_.expire(now);
    for (std::size_t i = 0; i < Outbox::sends_per_flush; ++i) {
        const auto next = messages.upper_bound(last_handed_);
        if (next == messages.end()) return;
        auto& [message_id, outgoing] = *next;
        UserMessage message{outgoing.message, outgoing.to.address};
        const auto status = receiver_.on_message(
            now, message, {.record = RecordId{channel_, message_id}, .time_left = outgoing.time_left(now)});
        if (status == StatusCode::full) return;
        last_handed_ = message_id;
        context_.counters.count<&Stats::user_messages_sent>();
        context_.counters.count<&Stats::user_messages_received>();
        if (!status) {
            // This node is no longer a member, so the Receiver does not know the sender.
            queue_.end(last_handed_, {.error = Errc::shutting_down});
        } else if (status == StatusCode::held) {
            outgoing.stage = Stage::held;
        } else {
            queue_.end(last_handed_, {.boot_id = context_.boot_id(), .status = *status});
        }
    }
}

}  // namespace memberlist::messaging
