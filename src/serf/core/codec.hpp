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
// `rest`, if given, receives the latter. nullopt: malformed. Views point into `body`.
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

// A message that another member is to pass on: the header, and the message itself.
Bytes encode_relay(const RelayHeader& header, BytesView message);

// A filter of a query: only these members, or only members whose tag matches.
Bytes encode_node_filter(const std::vector<std::string>& nodes);
Bytes encode_tag_filter(const TagFilter& filter);

// nullopt: the user event of this name is not one of `consul event`, or is malformed.
std::optional<ConsulEnvelope> decode_consul_envelope(std::string_view name, BytesView payload);

// Tags as a member's metadata.
Bytes encode_tags(const Tags& tags);
// Returns the value that decode_tags() would give this tag. Allocates nothing.
std::optional<std::string_view> find_tag(BytesView metadata, std::string_view name);

}  // namespace memberlist::serf
