// Backoff: the pauses between attempts that keep failing. Each is twice as long as the last.
#pragma once

#include <algorithm>
#include <cstddef>

#include "base/rng.hpp"
#include "memberlist/time.hpp"

namespace memberlist {

struct Backoff {
    Duration first = std::chrono::seconds(1);
    Duration longest = std::chrono::seconds(30);

    // The pause that follows the given number of failures.
    constexpr Duration after(std::size_t failures) const {
        Duration pause = first;
        for (; failures > 1 && pause < longest; --failures) pause *= 2;
        return std::min(pause, longest);
    }
};

// Varies a pause by a quarter, so that nodes that started together do not act together.
inline Duration jittered(Duration pause, Rng& rng) { return pause * 3 / 4 + rng.below(pause / 2); }

}  // namespace memberlist
