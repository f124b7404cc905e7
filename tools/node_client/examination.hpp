// Collects the evidence about one node that does not answer, with a few pings of different kinds.
//
// The functions block, for at most `timeout` per ping, and may be called from any thread.
#pragma once

#include <string>
#include <string_view>

#include "frame/frame_config.hpp"
#include "memberlist/time.hpp"
#include "node_client/cause.hpp"
#include "transports/route.hpp"

namespace memberlist::tools {

// The tools wait no longer than this for each ping of an examination, because a node with another
// label lets the ping over UDP time out.
inline constexpr std::chrono::seconds examination_timeout_max{2};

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

// Whether a node whose push/pull has failed in this way is worth examining. A ping is no use if the
// failure lies below memberlist's messages, or if the answer was that of another program.
bool may_answer_pings(StreamAnswer answer, const std::error_code& failure);

}  // namespace memberlist::tools
