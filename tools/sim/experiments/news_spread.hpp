// Measures how fast gossip spreads one message, a leave, in a large cluster, for comparison with
// the convergence model on Serf's website.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "memberlist/time.hpp"

namespace memberlist::sim::papers {

// How long the other members took to hear of a leave, counted from the start of the leave.
struct NewsSpread {
    std::optional<Duration> half;        ///< Until half of the members had heard.
    std::optional<Duration> almost_all;  ///< Until 99.99 % of the members had heard.
    std::size_t missing = 0;             ///< Members that gossip has not reached.
};

// In a cluster of `nodes` with Go's LAN settings but without push/pulls, `leaves` members leave,
// one after the other.
std::vector<NewsSpread> spread_leaves(std::size_t nodes, double loss, std::size_t leaves, std::uint64_t seed);

}  // namespace memberlist::sim::papers
