// Derives from a cluster's configuration how long its nodes may take to agree on the members during
// the "calm", the phase of a simulation after all faults have ended.
//
// It is an upper bound, not an estimate: clusters usually agree in a tenth of it.
#pragma once

#include <cstdint>

#include "endpoint/endpoint_config.hpp"

namespace memberlist::sim {

struct CalmFacts {
    std::size_t nodes = 0;  ///< All member names in use, including those of stopped nodes.
    std::size_t gone = 0;   ///< Nodes that are not running when the faults end.
    core::SwimConfig swim;
    Duration stream_timeout{};
    /// For how long a node may have been out of contact with a member when the faults end, measured
    /// on the clock that is furthest ahead.
    Duration chaos{};
    Duration join_interval{};  ///< How often a lone node tries to join again.
    /// How often nodes dial their seeds again; zero if they have no seeds.
    Duration seed_rejoin_interval{};
    std::int64_t skew_ppm = 0;  ///< By how many millionths the slowest clock may run slow.
};

// The longest time until every stopped node has been declared dead by every running node.
Duration detection_bound(const CalmFacts& facts);
// The longest time until all nodes agree on all members.
Duration convergence_bound(const CalmFacts& facts);
// For how long after the faults have ended a stalled stream or an unanswered probe from before can
// still change a member table.
Duration drain_bound(const CalmFacts& facts);

}  // namespace memberlist::sim
