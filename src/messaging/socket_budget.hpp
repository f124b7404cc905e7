// Limits how much messaging may send and request in UDP packets, because a node has one UDP socket
// for all members. Further messages take TCP connections, which have flow control.
//
// With its stock limits, Linux gives a socket 425,984 bytes in each direction.
#pragma once

#include <cstddef>

#include "memberlist/time.hpp"

namespace memberlist::messaging::socket_budget {

// How much of our own socket's buffer messages may use, in each direction. Gossip, and the traffic
// that other members start, need the rest.
inline constexpr std::size_t own_bytes = 192 << 10;
// The time in which a link of 3 Mbit/s empties the part of the buffer that `own_bytes` allows.
inline constexpr Duration drain_time = std::chrono::milliseconds(250);

// Estimates how much of a socket's buffer a packet takes. The kernel rounds the memory up, and adds
// its own records.
constexpr std::size_t charge_for(std::size_t message_bytes) { return 1'024 + message_bytes * 5 / 4; }
// The size of a reply is not known in advance, so each is charged as a full packet.
inline constexpr std::size_t reply_charge = charge_for(1'400);

// The most bytes in our open requests to one member. The member's socket has room for about ten
// such callers.
inline constexpr std::size_t requests_bytes = 16 << 10;
// The least that a request counts toward `requests_bytes`. A request that cannot travel in a packet
// counts exactly this much.
inline constexpr std::size_t request_bytes_min = 256;

}  // namespace memberlist::messaging::socket_budget
