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

// Returns which transport the node speaks and what to do, such as "it speaks dskit's transport; use
// --transport dskit", or an empty string. Sends a ping over each transport, all at once. Blocks for
// at most `timeout`, and never for more than 2 s.
std::string other_transport(const std::vector<SocketAddress>& addresses, const frame::FrameConfig& config,
                            const transports::Route& tried, Duration timeout);

}  // namespace memberlist::tools
