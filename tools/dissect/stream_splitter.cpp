#include "dissect/stream_splitter.hpp"

#include <utility>

#include "frame/stream_writer.hpp"
#include "transports/framing.hpp"
#include "wire/big_endian.hpp"
#include "wire/label.hpp"

namespace memberlist::tools {

namespace {

constexpr wire::Limits splitter_limits;

// Whether `bytes` begin as the stream messages of real nodes do. Random bytes do so about once in
// 25,000 times.
bool begins_like_message(BytesView bytes) {
    using wire::MessageType;
    const auto split = wire::split_stream_label(bytes);
    if (!split || !*split) return false;
    const BytesView message = (*split)->rest;
    if (message.size() <= frame::sealed_header_bytes) return false;
    switch (static_cast<MessageType>(message[0])) {
        case MessageType::encrypt: {
            const bool has_version = message[frame::sealed_header_bytes] <= 1;
            return has_version && wire::read_u32(message.subspan(1)) <= splitter_limits.sealed_stream_bytes;
        }
        case MessageType::ping:
        case MessageType::ack:
        case MessageType::push_pull:
        case MessageType::user:
        case MessageType::compress:
        case MessageType::error: {
            // A message begins with a msgpack map of one to five fields. That rules out a member
            // inside a push/pull, which has seven.
            const bool has_map = message[1] >= 0x81 && message[1] <= 0x85;
            const bool has_field_name = (message[2] & 0xe0) == 0xa0 && message[3] >= 'A' && message[3] <= 'Z';
            return has_map && has_field_name;
        }
        default: return false;
    }
}

// Returns the size of the prefix that dskit's or Alertmanager's transport puts before a stream, or
// 0 if `bytes` do not begin with such a prefix.
std::size_t opening_bytes(BytesView bytes) {
    const auto framing = transports::framing_of(bytes);
    const BytesView opening = framing ? transports::stream_opening(*framing) : BytesView();
    return as_text(bytes).starts_with(as_text(opening)) ? opening.size() : 0;
}

// Whether `bytes` begin with TLS, or with a packet in the frame of a transport.
bool begins_like_transport(BytesView bytes) {
    const auto framing = transports::framing_of(bytes);
    if (framing != transports::Framing::dskit) return framing || transports::begins_with_tls(bytes);
    // dskit's type byte alone proves little. So also require that the text after the length byte
    // begins like the sender's address.
    return bytes.size() > 2 && (bytes[2] == '[' || (bytes[2] >= '0' && bytes[2] <= '9'));
}

}  // namespace

void StreamSplitter::on_bytes(WallTime time, BytesView segment) {
    if (segment.empty()) return;
    last_time_ = time;
    const bool has_gap = current_.missing != Missing::nothing;
    // Go sends the label header in a write of its own. The segment after it continues the same
    // message, although it looks like the beginning of a new one.
    const bool holds_only_label = !label_.empty() && held().size() == label_.size() + 2;
    const bool is_lost = has_gap || (lacks_beginning() && !holds_only_label) || (is_kept_ && is_unreadable());
    if (is_lost && begins_like_message(segment)) {
        ready_ = flush();
        is_kept_ = true;
    } else if (has_gap) {
        return;
    }
    if (held().empty() && current_.position == StreamPosition::later) current_.time = time;
    buffer_.erase(buffer_.begin(), buffer_.begin() + static_cast<std::ptrdiff_t>(std::exchange(taken_, 0)));
    append(buffer_,
           segment.first(std::min(segment.size(), splitter_limits.stream_message_bytes - buffer_.size())));
    measure();
}

void StreamSplitter::on_gap(WallTime time, Missing why) {
    if (current_.missing != Missing::nothing) return;
    if (holds_whole_message()) ready_ = take(message_bytes_);
    if (held().empty() && current_.position == StreamPosition::later) current_.time = time;
    current_.missing = why;
}

std::optional<Arrival> StreamSplitter::next() {
    if (ready_) return std::exchange(ready_, std::nullopt);
    if (!holds_whole_message() || lacks_beginning()) return std::nullopt;
    if (begins_like_message(held().subspan(message_bytes_))) is_kept_ = true;
    if (!is_kept_) return std::nullopt;
    return take(message_bytes_);
}

std::optional<Arrival> StreamSplitter::flush() {
    // Return nothing for a stream without any payload bytes, as in a capture of headers only,
    // unless a message is known to be lost.
    const bool has_lost_message =
        current_.missing != Missing::nothing && current_.position == StreamPosition::later;
    if (held().empty() && !has_lost_message && current_.missing != Missing::segments) {
        current_.missing = Missing::nothing;
        return std::nullopt;
    }
    const bool is_one_message = holds_whole_message() && message_bytes_ == held().size();
    if (lacks_beginning() && !is_one_message) current_.missing = Missing::beginning;
    return take(held().size());
}

bool StreamSplitter::lacks_beginning() const {
    if (current_.position != StreamPosition::unknown || held().empty()) return false;
    return !begins_like_message(held().subspan(opening_bytes(held()))) && !begins_like_transport(held());
}

void StreamSplitter::measure() {
    if (progress_ != Progress::partial && extent_) return;
    const std::size_t opening = opening_bytes(held());
    const BytesView message = held().subspan(opening);
    if (!extent_) extent_.emplace(splitter_limits);
    const auto size = extent_->measure(message);
    progress_ = !size ? Progress::unreadable : *size ? Progress::whole : Progress::partial;
    if (size) message_bytes_ = opening + size->value_or(0);
    if (const auto split = wire::split_stream_label(message); split && *split && !(*split)->label.empty())
        label_ = (*split)->label;
    // With so few bytes, the input may still turn out to be the prefix that a transport puts before
    // a stream. So measure from the start again next time.
    if (held().size() < transports::stream_opening(transports::Framing::alertmanager).size()) extent_.reset();
}

Arrival StreamSplitter::take(std::size_t bytes) {
    Arrival message = current_;
    if (bytes == buffer_.size()) {
        message.bytes = std::exchange(buffer_, {});
    } else {
        message.bytes = to_bytes(held().first(bytes));
        taken_ += bytes;
    }
    if (held().empty()) {
        buffer_ = Bytes();
        taken_ = 0;
    }
    // Without the message's beginning, what looked like a label was arbitrary bytes.
    if (message.missing == Missing::beginning) label_.clear();
    if (message.position == StreamPosition::later && !label_.empty()) message.dialed_label = label_;
    current_.position = StreamPosition::later;
    current_.missing = Missing::nothing;
    current_.time = last_time_;
    extent_.reset();
    progress_ = Progress::partial;
    if (!held().empty()) measure();
    return message;
}

void split_stream(Arrival stream, const std::function<void(const Arrival&)>& use) {
    if (stream.bytes.empty()) return use(stream);
    const Bytes bytes = std::exchange(stream.bytes, {});
    StreamSplitter splitter(stream);
    splitter.on_bytes(stream.time, bytes);
    while (const auto message = splitter.next()) use(*message);
    if (const auto rest = splitter.flush()) use(*rest);
}

}  // namespace memberlist::tools
