// What the dialer of a connection sends: packets, or the opening of a stream. Answers on a stream
// have no frames. No I/O and no state.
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
    /// As the sender claims. Alertmanager names the address that it listens on, such as [::]:9094.
    std::string_view from = {};
    BytesView packet = {};
    std::size_t size = 0;  ///< Of the whole frame.
};

// Reads the first frame of `bytes`; nullopt if it needs more, which takes constant time.
// `has_ended`: no more will come. Errors: `unknown_message_type`, `malformed_message`, `truncated`,
// `bad_checksum`, and `limit_exceeded` for a packet above `packet_bytes_max`.
Result<std::optional<Frame>> read_frame(Framing framing, BytesView bytes, bool has_ended,
                                        std::size_t packet_bytes_max);

// Error: `encryption_failed` if OpenSSL offers no MD5.
Result<Bytes> packet_frame(Framing framing, const SocketAddress& from, BytesView packet);
// The packet of `packet_bytes` in a frame from packet_frame().
BytesView packet_in(Framing framing, BytesView frame, std::size_t packet_bytes);

BytesView stream_opening(Framing framing);

// The framing with which these first bytes of a connection begin. No stream of memberlist, and no
// answer on one, begins like either.
std::optional<Framing> framing_of(BytesView bytes);
bool begins_with_tls(BytesView bytes);

}  // namespace memberlist::transports
