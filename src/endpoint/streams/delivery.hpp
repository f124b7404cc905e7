// Delivery: sends one reliable user message. The operation ends when the message is written, not
// when the peer has read it (Go: net.go sendUserMsg).
#pragma once

#include "endpoint/streams/conversation.hpp"

namespace memberlist::endpoint {

class Delivery final : public Conversation {
public:
    Delivery(OpId operation, Bytes payload, std::optional<TimePoint> wanted_until)
        : operation_(operation), payload_(std::move(payload)), wanted_until_(wanted_until) {}

    std::optional<TimePoint> wanted_until() const override { return wanted_until_; }
    Result<Next> open(StreamHandle& stream) override;
    Result<Next> on_message(StreamHandle& stream, const wire::StreamMessage& message) override;
    void on_sent(StreamHandle& stream) override;
    void on_failure(StreamHandle& stream, const Error& error) override;
    bool serves(OpId operation) const override { return operation == operation_; }
    void on_cancel(StreamHandle& stream, const Error& reason) override;

private:
    const OpId operation_;
    const Bytes payload_;
    const std::optional<TimePoint> wanted_until_;
};

}  // namespace memberlist::endpoint
