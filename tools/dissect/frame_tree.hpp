// Decodes what one side of a TCP connection sent: a plain stream, or the frames of dskit's or
// Alertmanager's transport with their content. The first bytes show which.
#pragma once

#include "dissect/packet_tree.hpp"

namespace memberlist::tools {

// `dialed_label`: see TreeReader::stream().
Layer connection_tree(TreeReader& reader, BytesView bytes,
                      const std::optional<std::string>& dialed_label = {},
                      StreamPosition position = StreamPosition::opening);

}  // namespace memberlist::tools
