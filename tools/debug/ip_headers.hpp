// Numbers in the headers of captured packets (RFC 768, RFC 9293).
#pragma once

#include <cstddef>
#include <cstdint>

namespace memberlist::tools {

inline constexpr std::size_t udp_header_bytes = 8;
inline constexpr std::uint8_t tcp_fin = 0x01;
inline constexpr std::uint8_t tcp_syn = 0x02;
inline constexpr std::uint8_t tcp_rst = 0x04;
inline constexpr std::uint8_t tcp_push = 0x08;
inline constexpr std::uint8_t tcp_ack = 0x10;

}  // namespace memberlist::tools
