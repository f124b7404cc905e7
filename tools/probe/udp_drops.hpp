// Packets that the system dropped because the receive buffer of a UDP socket was full.
#pragma once

#include <cstdint>
#include <istream>
#include <optional>

#include "memberlist/address.hpp"

namespace memberlist::tools {

// Returns the number for the sockets of this host that receive what is sent to `address`, since
// they were opened. Absent if there are none, or if this is not Linux.
std::optional<std::uint64_t> udp_buffer_drops(const SocketAddress& address);

// The same from `table`, which has the form of /proc/net/udp or /proc/net/udp6.
std::optional<std::uint64_t> udp_buffer_drops(const SocketAddress& address, std::istream& table);

}  // namespace memberlist::tools
