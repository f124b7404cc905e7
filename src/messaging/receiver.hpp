// Receiver: opens the envelopes that arrive, looks up their senders, and passes them on.
//
// Messages may overtake the news of their sender's join, and be overtaken by that of its leave. So
// the former wait for a moment, and a member that has left still counts for a while. Not
// thread-safe.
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

    // All outlive this object.
    Receiver(Context& context, Broadcasts& broadcasts, Calls& calls, Responder& responder)
        : context_(context), broadcasts_(broadcasts), calls_(calls), responder_(responder) {}

    // May take the payload. Returns nullopt if the sender is unknown.
    std::optional<Verdict> on_message(TimePoint now, UserMessage& message, const Arrival& arrival = {});
    void on_joined(TimePoint now, const std::string& member);
    void on_gone(TimePoint now, const NodeLeft& event);
    void expire(TimePoint now);
    bool has_early_messages() const { return !early_.empty(); }

private:
    struct Departed {
        TimePoint since;
        NodeLeft event;
    };

    std::deque<Departed>::iterator find_departed(std::string_view member);
    void forget(const std::deque<Departed>::iterator& departed);
    Verdict deliver(TimePoint now, Node sender, const TopicEnvelope& envelope, UserMessage& message,
                    const Arrival& arrival);

    Context& context_;
    Broadcasts& broadcasts_;
    Calls& calls_;
    Responder& responder_;
    EarlyMessages early_;
    std::deque<Departed> departed_;  // oldest first
};

}  // namespace memberlist::messaging
