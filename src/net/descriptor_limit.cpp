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

}  // namespace memberlist::net
