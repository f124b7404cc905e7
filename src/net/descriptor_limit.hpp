// Fits the limits on accepted streams to the file descriptors that the process may open.
//
// A node that runs out of descriptors can accept nobody, however long its streams have been idle.
// If it reaches its own limit on streams first, it replaces the oldest stream instead.
#pragma once

#include "endpoint/endpoint_config.hpp"

namespace memberlist::net {

// Accepted streams take at most half of `descriptors`. The rest remains for dialed streams, the
// node's sockets and the application. If this lowers the limit, the limits for one source and for
// push/pulls shrink in proportion.
endpoint::StreamLimits fit_to_descriptors(endpoint::StreamLimits limits, std::size_t descriptors);

}  // namespace memberlist::net
