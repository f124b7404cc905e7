#include "endpoint/join/own_name_ping.hpp"

#include "core/state/answer_address.hpp"
#include "endpoint/streams/stream_handle.hpp"

namespace memberlist::endpoint {

Result<Next> OwnNamePing::open(StreamHandle& stream) {
    const core::NodeContext& us = swim_.state();
    const wire::Ping ping{.seq_no = 1, .node = us.local.name, .source = core::source_of(us)};
    stream.send([&](Bytes& out) { wire::encode(ping, out); });
    return Next::listen;
}

Result<Next> OwnNamePing::on_message(StreamHandle&, const wire::StreamMessage& message) {
    const bool is_ours = std::holds_alternative<wire::Ack>(message);
    is_ours ? joins_.on_failure(attempt_, Errc::own_address) : joins_.on_joined(attempt_);
    return Next::finish;
}

// Any other node closes the stream without an answer, so the address is not ours.
void OwnNamePing::on_failure(StreamHandle&, const Error&) { joins_.on_joined(attempt_); }

}  // namespace memberlist::endpoint
