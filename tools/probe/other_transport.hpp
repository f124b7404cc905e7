// Finds out whether a node that does not answer speaks another transport than the one that was
// tried.
#pragma once

#include <string>
#include <vector>

#include "frame/frame_config.hpp"
#include "transports/route.hpp"

namespace memberlist::tools {

// Whether a node of another transport may be the cause of this failure of a stream.
bool may_be_other_transport(const std::error_code& failure);

// Returns what it speaks and what to do, such as "it speaks dskit's transport; use --transport
// dskit", or nothing. Sends a ping in each way, all at once, and blocks for at most `timeout`, or 2
// s.
std::string other_transport(const std::vector<SocketAddress>& addresses, const frame::FrameConfig& config,
                            const transports::Route& tried, Duration timeout);

}  // namespace memberlist::tools
