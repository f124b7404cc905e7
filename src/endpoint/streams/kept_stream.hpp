// KeptStream: a stream on which both sides take turns at sending user messages, for as long as they
// like. The dialer begins with wire::keep_request. Go has no counterpart.
//
// Each received message is reported as a KeptReport. The stream is then idle until we send the next
// message with Endpoint::send_kept(). The dialer also reports an empty message when it is
// connected.
#pragma once

#include "core/state/peer_log.hpp"
#include "endpoint/streams/conversation.hpp"

namespace memberlist::endpoint {

class KeptStream final : public Conversation {
public:
    // For an accepted stream, unreadable input is reported to `log`. For a stream that we dial,
    // `log` is null.
    explicit KeptStream(core::PeerLog* log = nullptr) : log_(log) {}

    bool is_kept() const override { return true; }
    Result<Next> open(StreamHandle& stream) override;
    Result<Next> on_message(StreamHandle& stream, const wire::StreamMessage& message) override;
    void on_failure(StreamHandle& stream, const Error& error) override;
    void on_cancel(StreamHandle&, const Error& reason) override { end_ = reason; }
    void on_over(StreamId id, Actions& out) override;

private:
    core::PeerLog* const log_;
    Error end_ = Errc::stream_closed;
};

}  // namespace memberlist::endpoint
