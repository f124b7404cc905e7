// dial_repeatedly() opens a connection although the network loses packets.
//
// The system repeats a lost request to connect only after a second. So at a loss of 10 %, one dial
// in thirty has no connection after two seconds, and the port would seem to be blocked.
#pragma once

#include "transports/link.hpp"

namespace memberlist::tools {

struct Dialed {
    std::shared_ptr<transports::Link> link;
    std::error_code error;  ///< As from Link::dial_stream().
};

// Dials up to eight times within `timeout`, side by side, until the peer's system answers one dial.
// The others are closed, on a steady link before the peer's program has seen them.
asio::awaitable<Dialed> dial_repeatedly(SocketAddress to, transports::Route route, Duration timeout);

}  // namespace memberlist::tools
