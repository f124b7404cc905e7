// Pads a ping to a chosen size, with which a tool finds a link that drops large packets.
#pragma once

#include "frame/frame_config.hpp"

namespace memberlist::tools {

// The most that UDP carries over IPv4.
inline constexpr std::size_t padded_packet_bytes_max = 65'507;

// Returns the encoded `ping` with one more field, which no node knows and each skips. Its packet
// then has `packet_bytes`, including the label and the encryption of `config`, which must not
// compress. A ping that is too large for that, even with an empty field, is returned unchanged.
Bytes pad_ping(Bytes ping, std::size_t packet_bytes, const frame::FrameConfig& config);

}  // namespace memberlist::tools
