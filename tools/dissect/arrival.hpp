// Arrival: one piece of received or captured traffic, with its addresses and time. It is either a
// datagram, or a message that one side of a stream sent.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "memberlist/address.hpp"

namespace memberlist::tools {

using WallTime = std::chrono::system_clock::time_point;

enum class Carrier { udp, tcp };

// Why bytes are missing.
enum class Missing {
    nothing,    ///< All bytes are present.
    captured,   ///< The capture keeps only the first bytes of a frame (its snap length).
    fragments,  ///< The rest is in other IP fragments, which the capture lacks.
    segments,   ///< The capture lacks a TCP segment.
    beginning,  ///< The capture begins inside this message.
    memory,     ///< The message was given up to stay within the bound on memory.
};

// Where a message stands in its direction of a connection.
enum class StreamPosition {
    opening,  ///< The first message from the side that dialed.
    answer,   ///< The first message from the side that accepted.
    unknown,  ///< The first message seen on a connection whose beginning we have missed.
    later,    ///< Any message after the first.
};

struct Arrival {
    Carrier carrier = Carrier::udp;
    SocketAddress from;
    SocketAddress to;
    WallTime time;
    Bytes bytes;
    /// For a message without a label header: the label that the dialer sent on its connection, if
    /// that was seen.
    std::optional<std::string> dialed_label;
    Missing missing = Missing::nothing;
    StreamPosition position = StreamPosition::opening;
};

}  // namespace memberlist::tools
