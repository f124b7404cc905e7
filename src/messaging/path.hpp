// choose_path(): the one place that decides how a message travels to a member.
#pragma once

#include "memberlist/topic.hpp"

namespace memberlist::messaging {

enum class Kind : std::uint8_t {
    datagram,  ///< A raw user message, or a notice. It goes to an address, not to a member.
    message,
    request,
    repeat,  ///< Of a request whose packet was not answered.
    answer,
};

// What the link to a member is good for now.
enum class Reach : std::uint8_t {
    self,
    connected,
    dialable,        ///< There is no connection yet, and nothing speaks against one.
    stalled,         ///< The connection is late, or is busy with a large message.
    packets_only,    ///< No connection was to be had lately.
    single_streams,  ///< The member keeps no connections, as in Go.
};

// How much speaks against a packet. For a lone request, it takes half the time of the connection.
enum class Pressure : std::uint8_t {
    none,
    some,  ///< Enough requests are open that batches would be cheaper.
    high,  ///< Packets have been lost, or would be: a burst fills the member's socket buffer.
};

enum class Path : std::uint8_t {
    local,
    packet,
    stream,  ///< The connection, or a stream of its own with Reach::single_streams.
    both,    ///< A packet and the connection.
    none,
};

// `mode` is `automatic` only for what fits a packet.
Path choose_path(Kind kind, SendMode mode, Pressure pressure, Reach reach);

}  // namespace memberlist::messaging
