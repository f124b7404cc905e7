#include "dissect/frame_tree.hpp"

#include "dissect/message_kinds.hpp"
#include "frame/frame_config.hpp"
#include "transports/framing.hpp"
#include "transports/route.hpp"

namespace memberlist::tools {

namespace {

constexpr std::size_t layer_bytes = 1'024;

std::size_t weight_of(const Content& content) {
    std::size_t bytes = sizeof content + content.fields.size() * sizeof(Field);
    for (const Content& inner : content.inner) bytes += weight_of(inner);
    return bytes;
}

std::size_t weight_of(const Layer& tree) {
    std::size_t bytes = layer_bytes + tree.unfolded_bytes + (tree.content ? weight_of(*tree.content) : 0);
    for (const Layer& inner : tree.inner) bytes += weight_of(inner);
    return bytes;
}

// Returns the layer of the first frame in `rest`. If the frame opens a stream, or cannot be read,
// its layer covers all of `rest`.
Layer frame_layer(TreeReader& reader, transports::Framing framing, Slice rest) {
    Layer layer;
    layer.kind = framing == transports::Framing::dskit ? dskit_kind : alertmanager_kind;
    layer.place = rest.place();
    const auto found = transports::read_frame(framing, rest.bytes, true, transports::dskit_packet_bytes);
    if (!found) {
        layer.problem =
            Problem{found.error().code == Errc::truncated ? rest.end() : rest.offset, found.error()};
        return layer;
    }
    const transports::Frame frame = found->value_or(transports::Frame{});
    const BytesView content = frame.is_stream ? rest.bytes.subspan(frame.size) : frame.packet;
    layer.unfolds = "content";
    layer.unfolded_bytes = content.size();
    if (frame.is_stream) {
        layer.inner.push_back(reader.stream(content));
        return layer;
    }
    layer.place.length = frame.size;
    layer.fields.push_back({"from", std::string(frame.from), {}, {}});
    frame::FrameConfig large;
    large.accept_packets_of(transports::dskit_packet_bytes);
    layer.inner.push_back(reader.packet(content, large.limits));
    return layer;
}

}  // namespace

Layer connection_tree(TreeReader& reader, BytesView bytes, const std::optional<std::string>& dialed_label,
                      StreamPosition position) {
    constexpr std::size_t weight_max = std::size_t{128} << 20;
    const auto framing = transports::framing_of(bytes);
    if (!framing && !transports::begins_with_tls(bytes)) return reader.stream(bytes, dialed_label, position);
    Layer tree;
    tree.kind = stream_kind;
    tree.place = {0, bytes.size()};
    if (!framing) {
        tree.problem = Problem{
            0, {Errc::not_decryptable, "this is TLS, which only memberlist-debug-recv --tls-cert can read"}};
        return tree;
    }
    std::size_t weight = 0;
    for (Slice rest{bytes, 0}; !rest.bytes.empty() && !tree.problem;) {
        const Layer& frame = tree.inner.emplace_back(frame_layer(reader, *framing, rest));
        rest = rest.from(frame.place.length);
        weight += weight_of(frame);
        if (weight > weight_max && !rest.bytes.empty())
            tree.problem = Problem{rest.offset, {Errc::limit_exceeded, "too many frames to show"}};
    }
    return tree;
}

}  // namespace memberlist::tools
