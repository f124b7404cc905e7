// SwimGroup: repeats the experiments of the SWIM paper (section 5), with memberlist reduced to the
// protocol of that paper.
//
// A node probes every two seconds, asks one other node for an indirect ping, gossips only by
// piggybacking on pings and acks, and uses no streams. A message about a member is sent 3 *
// ceil(ln(N + 1)) times, and a suspicion lasts that many periods, both rounded to what Go's
// formulas can express.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/cluster/cluster.hpp"

namespace memberlist::sim::papers {

inline constexpr Duration swim_period = 2s;

struct SwimGroup {
    std::size_t nodes = 28;
    /// True for the paper's variant "SWIM+Inf.+Susp.", which has suspicions. False for "SWIM+Inf.",
    /// where a failed probe is final.
    bool suspects = true;
};

// Repeats figure 2 of the SWIM paper: how many packets a member sends in a probe period. result[i]
// counts the periods with i packets.
std::vector<std::uint64_t> count_sends(const SwimGroup& group, std::size_t periods, std::uint64_t seed);

// The result for figure 3 of the SWIM paper: how soon the other members notice a crash.
struct SwimDetection {
    /// From the crash until the first failed probe.
    std::optional<Duration> first;
    /// The time from the first failed probe until another member heard of the failure. One value
    /// for each member that did not find out by itself.
    std::vector<Duration> heard;
};
SwimDetection detect_crash(const SwimGroup& group, std::uint64_t seed);

// Repeats figure 4 of the SWIM paper: processes join one after the other, and packets are lost. A
// process that another one declares failed is removed for good, as in the paper. Returns the size
// of the group at every second.
std::vector<std::size_t> join_under_loss(const SwimGroup& group, double loss, std::uint64_t seed);

}  // namespace memberlist::sim::papers
