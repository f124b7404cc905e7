// Collects the evidence about one node that does not answer, with a few pings of different kinds.
//
// The functions block, for at most `timeout` per ping, and may be called from any thread.
#pragma once

#include <string>
#include <string_view>

#include "frame/frame_config.hpp"
#include "memberlist/time.hpp"
#include "probe/cause.hpp"
#include "transports/route.hpp"

namespace memberlist::tools {

// A node, and how to talk to it.
struct Contact {
    SocketAddress address;
    frame::FrameConfig frame;
    transports::Route route;
    Duration timeout{};
};

struct Examination {
    Evidence evidence;
    std::string error;  ///< Why there was no proper answer over TCP.
};

// Sends up to four pings over TCP, and up to 16 over UDP if the route uses UDP. `name` is the name
// that the node should have, or empty.
Examination examine(const Contact& contact, std::string_view name);

// Looks for a change to our settings (a Remedy) that makes the node answer. Tries each change that
// applies with one ping over TCP. `failure` is why the node's answer could not be read.
Remedy find_remedy(const Contact& contact, const std::error_code& failure);

}  // namespace memberlist::tools
