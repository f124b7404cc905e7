// Encodes and decodes the frames in which dskit and Alertmanager send memberlist's traffic over
// TCP. The dialer of a connection sends either packets or the opening of a stream. Answers on a
// stream have no frames. No I/O and no state.
//
//   dskit          01 | n:u8 | address[n] | packet | md5(packet), ended by the connection's end
//                  02 | stream
//   Alertmanager   length:u32le | protobuf {1 version, 2 kind, 3 address, 4 packet}, any number
//                  one such frame of kind 0 | stream
#pragma once

#include <optional>
#include <string_view>

#include "memberlist/transports.hpp"

namespace memberlist::transports {

// Holds views into the bytes that it was read from.
struct Frame {
    bool is_stream = false;  ///< All further bytes are the stream.
    /// The address that the sender claims to have. Alertmanager names the address that it listens
    /// on, such as [::]:9094.
    std::string_view from = {};
    BytesView packet = {};
    std::size_t size = 0;  ///< The size of the whole frame, in bytes.
};

// Reads the first frame of `bytes`; returns nullopt, in constant time, if the frame is incomplete.
// `has_ended` says that no more bytes will come. Errors: `unknown_message_type`,
// `malformed_message`, `truncated`, `bad_checksum`, and `limit_exceeded` for a packet above
// `packet_bytes_max`.
Result<std::optional<Frame>> read_frame(Framing framing, BytesView bytes, bool has_ended,
                                        std::size_t packet_bytes_max);

// Error: `encryption_failed` if OpenSSL offers no MD5.
Result<Bytes> packet_frame(Framing framing, const SocketAddress& from, BytesView packet);
// Returns the packet inside a frame that packet_frame() has made. `packet_bytes` is the packet's
// size.
BytesView packet_in(Framing framing, BytesView frame, std::size_t packet_bytes);

BytesView stream_opening(Framing framing);

// Detects the framing from the first bytes of a connection; nullopt if they match neither. No plain
// memberlist stream, and no answer on one, begins like either framing.
std::optional<Framing> framing_of(BytesView bytes);
bool begins_with_tls(BytesView bytes);

}  // namespace memberlist::transports
