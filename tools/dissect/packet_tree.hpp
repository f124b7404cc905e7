// TreeReader decodes a datagram or a stream into a tree of layers, as far as it can be read.
//
// A node drops what it cannot read. These trees show such input up to the point of failure, with
// the reason. TreeReader uses only the decoding functions of the nodes (wire, MessageCipher). It
// accepts any bytes, and bounds memory and depth as the readers in src/frame do. Not thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "dissect/arrival.hpp"
#include "dissect/kept_frames.hpp"
#include "dissect/layer.hpp"
#include "dissect/slice.hpp"
#include "node_client/nonces.hpp"
#include "node_client/security.hpp"

namespace memberlist::tools {

class MessageTree;

struct TreeOptions : Security {
    wire::Limits limits;
};

enum class TreeDepth { layers, content };  // whether Layer::content is decoded, too

class TreeReader {
public:
    // Every key must have 16, 24 or 32 bytes (asserted).
    explicit TreeReader(TreeOptions options, TreeDepth depth = TreeDepth::layers);
    TreeReader(const TreeReader&) = delete;  // the ciphers refer to nonces_
    TreeReader& operator=(const TreeReader&) = delete;

    // `missing` says whether `datagram` is only the beginning of a packet.
    Layer packet(BytesView datagram, Missing missing = Missing::nothing) {
        return packet(datagram, options_.limits, missing);
    }
    // Decodes a packet under `limits`, for a transport whose limits differ from those of UDP.
    Layer packet(BytesView datagram, const wire::Limits& limits, Missing missing = Missing::nothing);

    // Decodes one message of a stream. A reply has no label header of its own;
    // `dialed_label` is the label that the dialer sent, if known.
    Layer stream(BytesView bytes, const std::optional<std::string>& dialed_label = {},
                 StreamPosition position = StreamPosition::opening);

private:
    // Removes the label header and adds it to `tree`. Returns nothing if the rest cannot be read.
    std::optional<Slice> take_label(Slice rest, Layer& tree);
    void note_other_label(std::string_view label, Layer& layer) const;
    // Decrypts `sealed` into `plaintext`. Returns the number of the key, from 1.
    Result<std::size_t> open(BytesView sealed, BytesView associated_data, Bytes& plaintext);
    Layer plain_packet(Slice packet, MessageTree& messages) const;
    Layer sealed_packet(Slice packet, MessageTree& messages);
    Layer sealed_stream(Slice rest, MessageTree& messages);

    TreeOptions options_;
    std::unique_ptr<KeptFrames> frames_;  // null if no content is decoded
    Nonces nonces_;
    std::vector<security::MessageCipher> ciphers_;  // one per key
    // The label of the current input. Decryption needs it as part of the associated data.
    std::string label_;
};

}  // namespace memberlist::tools
