// SwimGroup: the experiments of the SWIM paper (section 5), with memberlist reduced to its
// protocol.
//
// A probe every two seconds, one helper, news only behind pings and acks, no streams. A message
// about a member is sent 3 * ceil(ln(N + 1)) times, and a suspicion lasts that many periods, both
// rounded to what Go's formulas can express.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/cluster/cluster.hpp"

namespace memberlist::sim::papers {

inline constexpr Duration swim_period = 2s;

struct SwimGroup {
    std::size_t nodes = 28;
    bool suspects = true;  ///< SWIM+Inf.+Susp.; otherwise SWIM+Inf., where a failed probe is final.
};

// Figure 2: how many packets a member sends in a period. result[i] counts the periods with i
// packets.
std::vector<std::uint64_t> count_sends(const SwimGroup& group, std::size_t periods, std::uint64_t seed);

// Figure 3: a member crashes.
struct SwimDetection {
    /// From the crash until the first failed probe.
    std::optional<Duration> first;
    /// From then on until another member heard of it. One value for each member that did not find
    /// out by itself.
    std::vector<Duration> heard;
};
SwimDetection detect_crash(const SwimGroup& group, std::uint64_t seed);

// Figure 4: processes join one after the other, and packets are lost. A process that another one
// declares failed is removed for good, as in the paper. Returns the size of the group at every
// second.
std::vector<std::size_t> join_under_loss(const SwimGroup& group, double loss, std::uint64_t seed);

}  // namespace memberlist::sim::papers
