// Packets that the system dropped because the receive buffer of a UDP socket was full.
#pragma once

#include <cstdint>
#include <istream>
#include <optional>

#include "memberlist/address.hpp"

namespace memberlist::tools {

// Returns the number of packets dropped, since they were opened, by this host's sockets that
// receive what is sent to `address`. Absent if there are no such sockets, or if this is not Linux.
std::optional<std::uint64_t> udp_buffer_drops(const SocketAddress& address);

// Like udp_buffer_drops() above, but reads `table`, which has the form of /proc/net/udp or
// /proc/net/udp6.
std::optional<std::uint64_t> udp_buffer_drops(const SocketAddress& address, std::istream& table);

}  // namespace memberlist::tools
