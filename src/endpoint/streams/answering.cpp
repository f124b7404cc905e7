#include "endpoint/streams/answering.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "base/overloaded.hpp"
#include "endpoint/drop_lines.hpp"
#include "endpoint/streams/push_pull_exchange.hpp"
#include "endpoint/streams/stream_handle.hpp"
#include "wire/stream_header.hpp"

namespace memberlist::endpoint {

namespace {

// A large user message is copied in slices of this size. Copying one slice to new memory takes
// about 1 ms.
constexpr std::size_t copied_per_slice = std::size_t{1} << 20;

}  // namespace

Result<Next> Answering::on_message(StreamHandle& stream, const wire::StreamMessage& message) {
    const auto refuse = [](wire::MessageType type) {
        return wire::invalid_stream_type(static_cast<std::uint8_t>(type));
    };
    return std::visit(
        Overloaded{
            [&](const wire::PushPull& remote) -> Result<Next> { return answer_push_pull(stream, remote); },
            [&](const wire::Ping& ping) -> Result<Next> { return answer_ping(stream, ping); },
            [&](const wire::UserData& user) -> Result<Next> { return deliver(stream, user); },
            [&](const wire::Ack&) -> Result<Next> { return refuse(wire::MessageType::ack); },
            [&](const wire::ErrorReply&) -> Result<Next> { return refuse(wire::MessageType::error); },
        },
        message);
}

// As in Go, our state goes out as it was before the merge, with the join flag of the request. If
// the application's state must first be fetched from another member (StateRelay), we answer only
// after the merge, so that the stream holds no unpacked message while it waits.
Next Answering::answer_push_pull(StreamHandle& stream, const wire::PushPull& remote) {
    stream.renew_deadline();
    if (remote.join) stream.note_join();
    is_answer_relayed_ = relay_.is_needed_for(remote);
    if (!is_answer_relayed_) stream.send_local_state(remote.join);
    merge_.emplace(remote.join, StreamRole::accepted);
    return Next::more;
}

Result<Next> Answering::resume(StreamHandle& stream, const wire::StreamMessage& message) {
    if (const auto* user = std::get_if<wire::UserData>(&message)) return deliver(stream, *user);
    const auto& remote = std::get<wire::PushPull>(message);
    MEMBERLIST_ASSERT(merge_.has_value());
    const auto merged = swim_.merge(stream.now(), stream.peer(), remote, *merge_, effects_);
    if (merged && *merged && is_answer_relayed_) {
        relay_.add_joiner(stream.now(), stream.id(), remote);
        return Next::rest;
    }
    if (merged) return *merged ? Next::finish : next_slice_of(*merge_);
    if (is_answer_relayed_) stream.send_local_state(remote.join);
    swim_.peer_log().drop_error(merged.error(), LogLevel::error, "Failed push/pull merge: {error}",
                                stream.peer());
    return Next::finish;
}

Next Answering::answer_ping(StreamHandle& stream, const wire::Ping& ping) {
    if (!ping.node.empty() && ping.node != own_name_) {
        // A node that pings its own name is testing whether this address leads back to itself (see
        // JoinExchange), which is not worth a warning.
        const bool seeks_itself = ping.node == ping.source.name;
        swim_.peer_log().refuse(Errc::unknown_node, seeks_itself ? LogLevel::debug : LogLevel::warn,
                                "Got ping for unexpected node {node}",
                                {{"node", ping.node}, {"from", stream.peer()}});
        return Next::finish;
    }
    swim_.on_stream_ping_answered();
    const wire::Ack ack{.seq_no = ping.seq_no, .payload = {}};
    stream.send([&](Bytes& out) { wire::encode(ack, out); });
    return Next::finish;
}

// Copies one slice of a user message, and announces the message once it is complete. An empty
// message is not announced, because Go does not tell its delegate of an empty message on a stream.
Next Answering::deliver(const StreamHandle& stream, const wire::UserData& user) {
    const BytesView rest = user.payload.subspan(payload_.size());
    payload_.reserve(user.payload.size());
    append(payload_, rest.first(std::min(rest.size(), copied_per_slice)));
    if (payload_.size() < user.payload.size()) return Next::more;
    if (payload_.empty()) return Next::finish;
    const bool may_wait = swim_.state().policy.user_messages_may_wait;
    effects_.push(core::Announce{UserMessage{std::move(payload_), stream.peer()},
                                 may_wait ? core::Waiting::from_stream : core::Waiting::never});
    return Next::finish;
}

void Answering::on_failure(StreamHandle& stream, const Error& error) {
    const DropLine drop = stream_drop_line(error, stream.message_type());
    swim_.peer_log().drop_error(error, drop.level, drop.message, stream.peer());
}

}  // namespace memberlist::endpoint
