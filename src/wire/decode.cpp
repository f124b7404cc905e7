#include "wire/decode.hpp"

#include <array>
#include <string>

#include "base/lasting.hpp"
#include "msgpack/reader.hpp"
#include "msgpack/struct_codec.hpp"
#include "wire/schema.hpp"
#include "wire/stream_header.hpp"

namespace memberlist::wire {

namespace {

// Bounds the part of a member list that one step decodes by bytes, and not only by the number of
// entries. An entry with unknown fields takes longer to decode than others, up to 6 ns per byte.
constexpr std::size_t slice_bytes_max = 1024 * 1024;

// Decodes `body` as a `Message`, one alternative of `Variant`. In place, because copying a message
// takes nearly as long as decoding it.
template <class Message, class Variant>
Result<Variant> decode_as(BytesView body, const Limits& limits) {
    // Copy a static blank. Copying a fresh temporary would stall the CPU until each of its fields
    // has been stored.
    static const Lasting<Result<Variant>> blank{Variant(std::in_place_type<Message>)};
    Result<Variant> decoded(blank.value());
    msgpack::Reader reader(body, limits.msgpack_depth);
    msgpack::read_struct(reader, *std::get_if<Message>(&*decoded));
    if (reader.has_failed()) decoded = reader.failure();
    return decoded;
}

Result<StreamMessage> decode_push_pull(BytesView body, const Limits& limits) {
    PushPullDecoder decoder(body, limits);
    while (true) {
        const auto is_decoded = decoder.advance(limits.push_pull_nodes);
        if (!is_decoded) return is_decoded.error();
        if (*is_decoded) return StreamMessage(decoder.take());
    }
}

Result<StreamMessage> decode_user_stream(BytesView body, const Limits& limits) {
    msgpack::Reader reader(body, limits.msgpack_depth);
    const auto header = read_user_stream_header(reader, limits);
    if (!header) return header.error();
    const auto payload_bytes = static_cast<std::size_t>(header->payload_bytes);
    if (reader.rest().size() < payload_bytes) return Errc::truncated;
    return StreamMessage(UserData{reader.rest().first(payload_bytes)});
}

}  // namespace

PushPullDecoder::PushPullDecoder(BytesView body, const Limits& limits)
    : reader_(body, limits.msgpack_depth), limits_(&limits) {}

Result<bool> PushPullDecoder::advance(std::size_t nodes_max) {
    if (!has_begun_) {
        if (const auto begun = begin(); !begun) return begun.error();
    }
    const std::size_t bytes_left = reader_.rest().size();
    const auto has_time = [&] { return bytes_left - reader_.rest().size() < slice_bytes_max; };
    for (; nodes_max > 0 && nodes_left_ > 0 && has_time(); --nodes_max, --nodes_left_) {
        msgpack::read_struct(reader_, message_.nodes.emplace_back());
        if (reader_.has_failed()) return reader_.failure();
        // Cut huge names, because hashing them would stall the node. No node accepts a name of even
        // this length, so the entry is still refused.
        constexpr std::size_t name_bytes_kept = std::size_t{1} << 20;
        std::string_view& name = message_.nodes.back().name;
        name = name.substr(0, name_bytes_kept);
    }
    if (nodes_left_ > 0) return false;
    if (reader_.rest().size() < user_state_bytes_) return Errc::truncated;
    message_.user_state = reader_.rest().first(user_state_bytes_);
    return true;
}

Result<void> PushPullDecoder::begin() {
    const auto header = read_push_pull_header(reader_, *limits_);
    if (!header) return header.error();
    nodes_left_ = static_cast<std::size_t>(header->nodes);
    if (nodes_left_ > limits_->push_nodes_unweighed &&
        nodes_left_ > reader_.rest().size() / limits_->push_node_bytes_min) {
        return Error{Errc::limit_exceeded, "number of nodes in header (" + std::to_string(nodes_left_) +
                                               ") exceeds what its bytes can hold"};
    }
    has_begun_ = true;
    user_state_bytes_ = static_cast<std::size_t>(header->user_state_bytes);
    message_.join = header->join;
    message_.nodes.reserve(nodes_left_);
    return {};
}

Result<PacketMessage> decode_packet_message(BytesView message, const Limits& limits) {
    if (message.empty()) return Errc::empty_message;
    const BytesView body = message.subspan(1);
    switch (static_cast<MessageType>(message.front())) {
        case MessageType::ping: return decode_as<Ping, PacketMessage>(body, limits);
        case MessageType::indirect_ping: return decode_as<IndirectPing, PacketMessage>(body, limits);
        case MessageType::ack: return decode_as<Ack, PacketMessage>(body, limits);
        case MessageType::nack: return decode_as<Nack, PacketMessage>(body, limits);
        case MessageType::suspect: return decode_as<Suspect, PacketMessage>(body, limits);
        case MessageType::alive: return decode_as<Alive, PacketMessage>(body, limits);
        case MessageType::dead: return decode_as<Dead, PacketMessage>(body, limits);
        case MessageType::user: return PacketMessage(UserData{body});
        default: break;
    }
    return Error{Errc::unknown_message_type,
                 "msg type (" + std::to_string(message.front()) + ") not supported"};
}

Result<StreamMessage> decode_stream_message(BytesView message, const Limits& limits) {
    if (message.empty()) return Errc::empty_message;
    const BytesView body = message.subspan(1);
    switch (static_cast<MessageType>(message.front())) {
        case MessageType::ping: return decode_as<Ping, StreamMessage>(body, limits);
        case MessageType::ack: return decode_as<Ack, StreamMessage>(body, limits);
        case MessageType::push_pull: return decode_push_pull(body, limits);
        case MessageType::user: return decode_user_stream(body, limits);
        case MessageType::error: return decode_as<ErrorReply, StreamMessage>(body, limits);
        default: return invalid_stream_type(message.front());
    }
}

Result<Compressed> decode_compressed(BytesView body, const Limits& limits) {
    msgpack::Reader reader(body, limits.msgpack_depth);
    Compressed message;
    msgpack::read_struct(reader, message);
    if (reader.has_failed()) return reader.failure();
    return message;
}

}  // namespace memberlist::wire
