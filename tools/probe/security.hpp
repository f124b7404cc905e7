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

// The label and keys as a node's configuration, without compression. The first key encrypts.
frame::FrameConfig frame_config(const Security& security);

}  // namespace memberlist::tools
