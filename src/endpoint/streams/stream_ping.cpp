#include "endpoint/streams/stream_ping.hpp"

#include "core/state/answer_address.hpp"
#include "endpoint/streams/leave_explains.hpp"
#include "endpoint/streams/stream_handle.hpp"

namespace memberlist::endpoint {

Result<Next> StreamPing::open(StreamHandle& stream) {
    is_connected_ = true;
    const wire::Ping ping{.seq_no = seq_no_, .node = stream.name(), .source = core::source_of(swim_.state())};
    stream.send([&](Bytes& out) { wire::encode(ping, out); });
    return Next::listen;
}

Result<Next> StreamPing::on_message(StreamHandle& stream, const wire::StreamMessage& message) {
    const auto* ack = std::get_if<wire::Ack>(&message);
    if (ack == nullptr) return Error{Errc::unknown_message_type, "unexpected reply"};
    if (ack->seq_no != seq_no_) {
        return Error{Errc::malformed_message, "sequence number from ack (" + std::to_string(ack->seq_no) +
                                                  ") doesn't match ping (" + std::to_string(seq_no_) + ")"};
    }
    swim_.on_stream_ack(stream.now(), stream.peer(), seq_no_, effects_);
    return Next::finish;
}

void StreamPing::on_failure(StreamHandle& stream, const Error& error) {
    if (error.code == std::errc::connection_refused) swim_.on_stream_refused(seq_no_);
    swim_.on_stream_ping_failed(stream.now(), seq_no_, effects_);
    if (is_optional_ || leave_explains_failure(swim_.state(), stream.name())) return;
    const Logger& log = swim_.state().log;
    // As in Go, a failed dial is not logged as an error, because it is the expected result when a
    // member has crashed.
    if (!is_connected_)
        return log.debug("Failed to dial for a TCP ping: {error}",
                         {{"error", error}, {"node", stream.name()}});
    log.error("Failed fallback TCP ping: {error}", {{"error", error}, {"node", stream.name()}});
}

}  // namespace memberlist::endpoint
