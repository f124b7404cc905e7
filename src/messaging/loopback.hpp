// Loopback: passes the messages that this node sends to itself to the Receiver, and confirms them
// as a connection would. Not thread-safe.
#pragma once

#include "messaging/receiver.hpp"

namespace memberlist::messaging {

class Loopback {
public:
    // The four arguments must outlive this object.
    Loopback(Context& context, MessageQueue& queue, Receiver& receiver, Deliveries& deliveries)
        : context_(context), queue_(queue), receiver_(receiver), deliveries_(deliveries) {}

    // Ends the messages that have been handled, and hands over a bounded number of new ones.
    void advance(TimePoint now);
    bool has_work() const { return !queue_.empty(); }

private:
    Context& context_;
    MessageQueue& queue_;
    Receiver& receiver_;
    Deliveries& deliveries_;
    const std::uint64_t channel_ = context_.hash(context_.name);
    MessageId last_handed_ = 0;
};

}  // namespace memberlist::messaging
