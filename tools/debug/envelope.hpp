// Envelope: says how to wrap an encoded message for sending: with which label, encryption, checksum
// and compression.
#pragma once

#include "frame/stream_writer.hpp"
#include "node_client/nonces.hpp"

namespace memberlist::tools {

struct Envelope {
    /// Encode for a stream, as the dialing side sends it, with the label header.
    bool is_stream = false;
    /// Always compress, even if the result is longer. A node would send such a message
    /// uncompressed.
    bool compress = false;
    bool checksum = false;  ///< Add a checksum; for packets only.
    frame::FrameConfig config;
    Bytes nonce;  ///< The nonce for encryption. Empty: a random one.
};

// Wraps `message`, which starts with its type byte, in the layers of `envelope`. Fails only if
// encryption fails.
Result<Bytes> enclose(BytesView message, const Envelope& envelope);

}  // namespace memberlist::tools
