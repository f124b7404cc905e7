// MessageTree decodes a message into layers, from its compounds and compressions to its fields.
// Label, encryption and checksum have been removed before (packet_tree.hpp).
#pragma once

#include "dissect/kept_frames.hpp"
#include "dissect/layer.hpp"
#include "dissect/slice.hpp"
#include "dissect/tree_budget.hpp"
#include "msgpack/reader.hpp"
#include "wire/decode.hpp"

namespace memberlist::tools {

class FieldTrace;

// The name of the field for bytes after the end of a message.
inline constexpr const char* surplus_field = "surplus";

// Decodes one packet or one stream.
class MessageTree {
public:
    // `limits` and `frames` must outlive this object. If `frames` is null, the payloads of the
    // application (Layer::content) are not decoded.
    MessageTree(const wire::Limits& limits, KeptFrames* frames,
                StreamPosition position = StreamPosition::opening)
        : limits_(limits), budget_(limits), frames_(frames), position_(position) {}

    // Decodes a message of a packet, starting with its type byte.
    Layer packet_message(Slice message) { return packet_message(message, 0); }
    // Decodes a message of a stream, which may be compressed once.
    Layer stream_message(Slice message);

private:
    Layer packet_message(Slice message, std::size_t depth);
    void unfold_compound(Slice message, std::size_t depth, Layer& layer);
    // Adds the fields of a compression and decompresses into `expansion`, or sets the layer's
    // problem.
    void unfold_compression(Slice message, std::size_t output_max, Bytes& expansion, Layer& layer);
    void unfold_packet_compression(Slice message, std::size_t depth, Layer& layer);

    Layer plain_stream_message(Slice message);
    // Adds the fields of a stream message's header to `layer` and returns the header as
    // `read_checked` reads it. If the header is malformed or exceeds a limit, returns nothing and
    // sets the layer's problem.
    template <class Header>
    std::optional<Header> read_header(FieldTrace& trace, Slice body,
                                      Result<Header> (*read_checked)(msgpack::Reader&, const wire::Limits&),
                                      Layer& layer);
    void read_push_pull(Slice body, Layer& layer);
    // Returns false if not all members could be read.
    bool read_members(FieldTrace& trace, std::int64_t count, Layer& layer);
    void read_user_stream(Slice body, Layer& layer);
    // Adds the fields of a message whose body is one msgpack map.
    template <class Message>
    void read_map(Slice body, Layer& layer);

    bool wants_content() const { return frames_ != nullptr; }
    std::optional<Content> payload_content(BytesView payload);
    std::optional<Content> content_of(const wire::PacketMessage& message);
    std::optional<Content> content_of(const wire::StreamMessage& message, BytesView encoded);

    const wire::Limits& limits_;
    TreeBudget budget_;
    KeptFrames* frames_;
    StreamPosition position_;
};

}  // namespace memberlist::tools
