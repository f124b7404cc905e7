// What memberlist-debug-ping says if none of its pings was answered, but the node then answers the
// small pings with which the tool looks for the cause (node_client/examination.hpp).
#pragma once

#include <cstdint>
#include <string>

namespace memberlist::tools {

struct UnansweredPings {
    std::uint64_t count = 0;
    std::size_t padded_bytes = 0;  ///< 0 if the pings were not padded.
    bool used_streams = false;
};

// Returns whole sentences, or nothing if the lines of the pings have said all that is known.
std::string advice_on(const UnansweredPings& pings);

}  // namespace memberlist::tools
