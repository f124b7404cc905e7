// Receiver: decodes the messages that arrive, looks up their senders, and queues the messages for
// their handlers.
//
// A message may arrive before the news of its sender's join, or after the news of its leave. So a
// message from an unknown sender waits for a moment, and a member that has left is still accepted
// as a sender for a while. Not thread-safe.
#pragma once

#include "messaging/broadcasts.hpp"
#include "messaging/calls.hpp"
#include "messaging/early_messages.hpp"
#include "messaging/responder.hpp"

namespace memberlist::messaging {

class Receiver {
public:
    static constexpr Duration departed_time = std::chrono::seconds(30);
    static constexpr std::size_t departed_max = 256;

    // All five arguments must outlive this object.
    Receiver(Context& context, Broadcasts& broadcasts, Calls& calls, Responder& responder,
             Deliveries& deliveries)
        : context_(context),
          broadcasts_(broadcasts),
          calls_(calls),
          responder_(responder),
          deliveries_(deliveries) {}

    // Receives a message from a packet or a one-shot stream. Returns false if it was only a
    // Preface, which names the addressee and the timeout of the next message.
    bool on_user_message(TimePoint now, UserMessage& message);
    // Receives one message, and may move its payload away. Returns nullopt if the sender is
    // unknown.
    std::optional<StatusCode> on_message(TimePoint now, UserMessage& message, const Arrival& arrival = {}) {
        return receive(now, message.payload, message, arrival);
    }
    // Like on_message(), for a message that a batch contains in one piece. Only the payload is
    // copied.
    std::optional<StatusCode> on_record(TimePoint now, BytesView bytes, const SocketAddress& from,
                                        const Arrival& arrival) {
        UserMessage borrowed{{}, from};
        return receive(now, bytes, borrowed, arrival);
    }
    // Calls one handler or completion. Returns false if no delivery was waiting.
    bool deliver_next(TimePoint now) { return deliver(now, deliveries_.take(now)); }
    // Like deliver_next(), but only for what has come from this sender.
    bool deliver_next_of(TimePoint now, const std::string& sender) {
        return deliver(now, deliveries_.take_of(sender));
    }
    void on_joined(TimePoint now, const std::string& member);
    void on_gone(TimePoint now, const NodeLeft& event);
    void expire(TimePoint now);
    // Whether the member has announced its leave lately, and has not returned.
    bool has_left(std::string_view member) const;
    bool has_early_messages() const { return !early_.empty(); }

private:
    struct Departed {
        TimePoint since;
        NodeLeft event;
    };
    // What a Preface has said about the message that follows it in the same packet.
    struct Announced {
        SocketAddress from;
        std::size_t bytes = 0;
        bool is_for_us = false;
        std::optional<Duration> time_left;
    };

    std::deque<Departed>::iterator find_departed(std::string_view member);
    void forget(const std::deque<Departed>::iterator& departed);
    bool deliver(TimePoint now, std::optional<Delivery> next);
    // `bytes` either points into `message.payload`, or into a batch. In the second case,
    // `message.payload` is empty.
    std::optional<StatusCode> receive(TimePoint now, BytesView bytes, UserMessage& message,
                                      const Arrival& arrival);
    StatusCode enqueue(TimePoint now, Node sender, const TopicEnvelope& envelope, UserMessage& message,
                       const Arrival& arrival);

    Context& context_;
    Broadcasts& broadcasts_;
    Calls& calls_;
    Responder& responder_;
    Deliveries& deliveries_;
    std::optional<Announced> announced_;
    EarlyMessages early_;
    std::deque<Departed> departed_;  // oldest first
};

}  // namespace memberlist::messaging
