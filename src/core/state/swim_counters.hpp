// SwimCounters: what a node has done since its start. The counters only grow.
#pragma once

#include <cstdint>

namespace memberlist::core {

struct SwimCounters {
    std::uint64_t probes = 0;
    std::uint64_t probes_failed = 0;
    std::uint64_t degraded_probes = 0;    ///< Probes with a stretched interval.
    std::uint64_t degraded_timeouts = 0;  ///< Suspicions that ran out with confirmations missing.
    std::uint64_t alive = 0;              ///< Messages accepted by the state machine, by kind.
    std::uint64_t suspect = 0;
    std::uint64_t dead = 0;
    std::uint64_t refutations = 0;
    std::uint64_t direct_answers = 0;  ///< Packets that answered an accuser directly.
    std::uint64_t name_conflicts = 0;  ///< Claims of a member's name from another address.
    std::uint64_t pushes_merged = 0;
    std::uint64_t corrections = 0;    ///< Packets that corrected a member's view directly.
    std::uint64_t heal_attempts = 0;  ///< Attempts to find a lost member again.
    std::uint64_t suspect_looks = 0;  ///< Looks at the own record of a suspect.
    std::uint64_t leave_repeats = 0;  ///< Packets that repeated our leave and asked for an ack.
    std::uint64_t gossip_ticks = 0;
    std::uint64_t user_messages_sent = 0;  ///< To a single node, by packet or stream.

    // Messages that changed a member or made us refute. The others were old, refused or repeated.
    std::uint64_t news() const { return alive + suspect + dead + refutations; }
};

}  // namespace memberlist::core
