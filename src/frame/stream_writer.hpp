// StreamWriter: puts one encoded message into the bytes of a stream.
//
// The layers from the inside out: compression (even if a small message grows by it, as in Go),
// encryption with its length header, and the label on streams that we dialed. Not thread-safe.
#pragma once

#include <optional>
#include <utility>

#include "base/stream_role.hpp"
#include "frame/frame_config.hpp"

namespace memberlist::frame {

// Only the dialer writes a label, and only the acceptor expects one.
using memberlist::StreamRole;

// The header of a sealed message: the type byte ENCRYPT and the sealed size, u32be. It is
// authenticated.
inline constexpr std::size_t sealed_header_bytes = 5;
// What is authenticated along with a sealed message.
Bytes associated_data(BytesView sealed_header, std::string_view label);

// Turns one message into the bytes of a stream, in slices. Releases each intermediate form as soon
// as the next one is complete. Not thread-safe.
class FramedMessage {
public:
    // `message` starts with its type byte. `config` and `cipher` must outlive this object. `cipher`
    // may handle other messages in between.
    FramedMessage(const FrameConfig& config, security::MessageCipher& cipher, Bytes message, StreamRole role,
                  wire::KnownParts parts = {});
    // Compresses samples of a large message, and sends the message uncompressed if none of them
    // shrinks. Go compresses regardless, which takes most of the time of both sides. Call it before
    // advance().
    void skip_futile_compression();

    // Does the next slice (FrameConfig::slice_bytes), about 1 ms of work. Only an LZ4 block is
    // compressed in one step; see wire/compress.hpp. Returns true once everything is done. Fails
    // only if sealing fails.
    Result<bool> advance();
    // Returns the bytes to send, once advance() has returned true.
    Bytes take() { return std::move(out_); }

private:
    enum class Stage : std::uint8_t { compressing, packed, sealing, copying, done };

    bool compress();
    void begin_outer_layers();
    Result<bool> encrypt_slice();
    void copy();

    const FrameConfig& config_;
    security::MessageCipher& cipher_;
    StreamRole role_;
    Stage stage_;
    std::optional<wire::Compressor> compressor_;
    std::optional<security::SealJob> sealing_;
    Bytes message_;
    Bytes packed_;  // the message, compressed if compression is on
    std::size_t copied_bytes_ = 0;
    Bytes out_;
};

class StreamWriter {
public:
    // `config` and `cipher` must outlive this object.
    StreamWriter(const FrameConfig& config, security::MessageCipher& cipher)
        : config_(config), cipher_(cipher) {}

    // Appends everything to send for `message`, which starts with its type byte. Meant for small
    // messages, because it does all slices at once. Fails only if sealing fails, and then leaves
    // `out` unchanged.
    Result<void> write(BytesView message, StreamRole role, Bytes& out);

private:
    const FrameConfig& config_;
    security::MessageCipher& cipher_;
};

}  // namespace memberlist::frame
