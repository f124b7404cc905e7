// How gossip spreads one piece of news in a large cluster, compared with the model on Serf's site.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "memberlist/time.hpp"

namespace memberlist::sim::papers {

// When members heard of a leave, counted from its beginning.
struct NewsSpread {
    std::optional<Duration> half;        ///< Half of the members.
    std::optional<Duration> almost_all;  ///< 99.99 % of them.
    std::size_t missing = 0;             ///< Members that gossip has not reached.
};

// In a cluster of `nodes` with Go's LAN settings but without push/pulls, `leaves` members leave,
// one after the other.
std::vector<NewsSpread> spread_leaves(std::size_t nodes, double loss, std::size_t leaves, std::uint64_t seed);

}  // namespace memberlist::sim::papers
