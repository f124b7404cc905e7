// Security: what a program must know to read and write the messages of a cluster.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "frame/frame_config.hpp"

namespace memberlist::tools {

struct Security {
    std::vector<Bytes> keys;           ///< Tried in this order.
    std::optional<std::string> label;  ///< Absent: any label is accepted.
};

// Returns the FrameConfig of a node with this label and these keys that does not compress what it
// sends. The first key encrypts.
frame::FrameConfig frame_config(const Security& security);

}  // namespace memberlist::tools
