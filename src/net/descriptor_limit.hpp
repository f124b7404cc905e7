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

// Our connections to members take at most an eighth of `descriptors`, but the limit never falls
// below StreamLimits::usual_connections.
std::size_t fit_connections(std::size_t wanted, std::size_t descriptors);

// How many incoming streams may wait unread while the node is at its limit of streams. They share
// one half of `descriptors` with the accepted streams, and their socket buffers together hold about
// StreamLimits::held_bytes_max at most.
std::size_t waiting_streams_max(const endpoint::StreamLimits& limits, std::size_t descriptors);

// How many sockets may wait for their receiver to close. They count toward the half of
// `descriptors` that accepted streams do not use.
std::size_t lingering_sockets_max(std::size_t descriptors);

}  // namespace memberlist::net
