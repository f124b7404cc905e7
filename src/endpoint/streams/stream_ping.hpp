// StreamPing: pings a member over a stream and waits for its ack (Go: net.go
// sendPingAndWaitForAck).
#pragma once

#include "core/swim.hpp"
#include "endpoint/streams/conversation.hpp"

namespace memberlist::endpoint {

class StreamPing final : public Conversation {
public:
    // `ping` is the request of the protocol core (Swim) for this ping. `swim` and `effects` outlive
    // this object.
    StreamPing(core::Swim& swim, core::Effects& effects, const core::StartStreamPing& ping)
        : swim_(swim),
          effects_(effects),
          seq_no_(ping.seq_no),
          deadline_(ping.deadline),
          is_optional_(ping.is_optional) {}

    // The stream is closed at the deadline that the core has set, such as the end of the probe.
    std::optional<TimePoint> deadline() const override { return deadline_; }
    Result<Next> open(StreamHandle& stream) override;
    Result<Next> on_message(StreamHandle& stream, const wire::StreamMessage& message) override;
    void on_failure(StreamHandle& stream, const Error& error) override;

private:
    core::Swim& swim_;
    core::Effects& effects_;
    const std::uint32_t seq_no_;
    const TimePoint deadline_;
    const bool is_optional_;
    bool is_connected_ = false;
};

}  // namespace memberlist::endpoint
