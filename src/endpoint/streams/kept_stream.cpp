#include "endpoint/streams/kept_stream.hpp"

#include "endpoint/drop_lines.hpp"
#include "endpoint/streams/stream_handle.hpp"
#include "wire/keep_request.hpp"

namespace memberlist::endpoint {

Result<Next> KeptStream::open(StreamHandle& stream) {
    stream.send([](Bytes& out) { append(out, wire::keep_request); });
    stream.report_kept({});
    return Next::listen;
}

Result<Next> KeptStream::on_message(StreamHandle& stream, const wire::StreamMessage& message) {
    const auto* const user = std::get_if<wire::UserData>(&message);
    if (user == nullptr) return Error{Errc::unknown_message_type, "a kept stream carries only user messages"};
    stream.report_kept(user->payload);
    return Next::rest;
}

// Only a failure in the middle of a message is logged. Between two messages, the stream may end in
// any way.
void KeptStream::on_failure(StreamHandle& stream, const Error& error) {
    end_ = error;
    if (log_ == nullptr || !stream.has_spoken()) return;
    const DropLine drop = stream_drop_line(error, stream.message_type());
    log_->drop_error(error, drop.level, drop.message, stream.peer());
}

void KeptStream::on_over(StreamId id, Actions& out) {
    out.push(KeptReport{.id = id, .is_accepted = log_ != nullptr, .end = end_});
}

}  // namespace memberlist::endpoint
