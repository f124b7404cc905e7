#include "net/descriptor_limit.hpp"

#include <algorithm>

namespace memberlist::net {

endpoint::StreamLimits fit_to_descriptors(endpoint::StreamLimits limits, std::size_t descriptors) {
    const std::size_t wanted = limits.accepted_max;
    limits.accepted_max = std::clamp<std::size_t>(descriptors / 2, 1, wanted);
    for (std::size_t* const limit : {&limits.accepted_per_source_max, &limits.push_pulls_max})
        *limit = std::max<std::size_t>(1, *limit * limits.accepted_max / wanted);
    return limits;
}

std::size_t fit_connections(std::size_t wanted, std::size_t descriptors) {
    return std::clamp(descriptors / 8, endpoint::StreamLimits::usual_connections, wanted);
}

std::size_t waiting_streams_max(const endpoint::StreamLimits& limits, std::size_t descriptors) {
    constexpr std::size_t socket_buffer_bytes = 128 * 1024;  // Linux's default
    const std::size_t accepted = limits.accepted_max_among(limits.connections_max);
    const std::size_t spare = descriptors / 2 - std::min(descriptors / 2, accepted);
    return std::min(spare, limits.held_bytes_max / socket_buffer_bytes);
}

std::size_t lingering_sockets_max(std::size_t descriptors) {
    return std::min<std::size_t>(descriptors / 8, 512);
}

}  // namespace memberlist::net
