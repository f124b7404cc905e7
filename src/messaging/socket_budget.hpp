// How much may travel in packets, given that all members share a node's one socket. The rest takes
// the connections, which have flow control.
//
// With its stock limits, Linux gives a socket 425,984 bytes in each direction.
#pragma once

#include <cstddef>

#include "memberlist/time.hpp"

namespace memberlist::messaging::socket_budget {

// Of our own socket, in each direction. Gossip, and the traffic that others start, need the rest.
inline constexpr std::size_t own_bytes = 192 << 10;
// A link of 3 Mbit/s has sent that much after this time.
inline constexpr Duration drain_time = std::chrono::milliseconds(250);

// About what the kernel charges for a packet: it rounds the memory up, and adds its own records.
constexpr std::size_t charge_for(std::size_t message_bytes) { return 1'024 + message_bytes * 5 / 4; }
// The size of a reply is not known in advance.
inline constexpr std::size_t reply_charge = charge_for(1'400);

// For our open requests to one member, whose socket has room for about ten such callers.
inline constexpr std::size_t requests_bytes = 16 << 10;
// A smaller request counts as this large, and so does one that cannot be a packet.
inline constexpr std::size_t request_bytes_min = 256;

}  // namespace memberlist::messaging::socket_budget
