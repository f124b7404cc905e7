// Encodes and decodes Serf's messages: a type byte and a struct in Go's msgpack.
#pragma once

#include <optional>

#include "memberlist/bytes.hpp"
#include "serf/core/schema.hpp"

namespace memberlist::serf {

template <class Message>
void append_message(MessageType type, const Message& message, Bytes& out) {
    out.push_back(static_cast<std::uint8_t>(type));
    msgpack::Writer writer(out);
    msgpack::write_struct(writer, message);
    writer.finish();
}

template <class Message>
Bytes encode_message(MessageType type, const Message& message) {
    Bytes out;
    append_message(type, message, out);
    return out;
}

// Decodes what follows the type byte. Ignores unknown fields and trailing bytes, as Go does;
// `rest`, if given, receives the trailing bytes. Returns nullopt if `body` is malformed. Views
// point into `body`.
template <class Message>
std::optional<Message> decode_body(BytesView body, BytesView* rest = nullptr) {
    constexpr std::size_t depth_max = 32;
    msgpack::Reader reader(body, depth_max);
    Message message;
    msgpack::read_struct(reader, message);
    if (reader.has_failed()) return std::nullopt;
    if (rest != nullptr) *rest = reader.rest();
    return message;
}

// Encodes a request that another member pass `message` on: `header`, followed by `message`.
Bytes encode_relay(const RelayHeader& header, BytesView message);

// Encode a query's filters. One selects members by name, the other by the value of a tag.
Bytes encode_node_filter(const std::vector<std::string>& nodes);
Bytes encode_tag_filter(const TagFilter& filter);

// Decodes the payload of the user event `name`. Returns nullopt if the event was not sent by
// `consul event`, or is malformed.
std::optional<ConsulEnvelope> decode_consul_envelope(std::string_view name, BytesView payload);

// Encodes tags as the metadata that memberlist announces for a member.
Bytes encode_tags(const Tags& tags);
// Returns the value that decode_tags() would give this tag. Allocates nothing.
std::optional<std::string_view> find_tag(BytesView metadata, std::string_view name);

}  // namespace memberlist::serf
