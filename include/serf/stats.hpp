// Counters and gauges of a Serf node, beyond those of its Memberlist.
#pragma once

#include <cstddef>
#include <cstdint>

#include "serf/member.hpp"

namespace memberlist::serf {

// A snapshot of a node's counters and gauges. Counters start at zero with the node. Go: Stats.
struct Stats {
    std::size_t members = 0;                 ///< All members, even those that left or failed.
    std::size_t failed = 0;                  ///< Members that failed.
    std::size_t left = 0;                    ///< Members that left.
    LamportTime member_time = 0;             ///< The clock of joins and leaves.
    LamportTime event_time = 0;              ///< The clock of user events.
    LamportTime query_time = 0;              ///< The clock of queries.
    std::size_t queued_intents = 0;          ///< Joins and leaves that are still to be gossiped.
    std::size_t queued_events = 0;           ///< User events that wait, or are still gossiped.
    std::size_t queued_queries = 0;          ///< Queries that are still to be gossiped.
    std::uint64_t coordinate_resets = 0;     ///< How many times our coordinate was reset.
    std::uint64_t malformed_messages = 0;    ///< Dropped: not a Serf message.
    std::uint64_t implausible_messages = 0;  ///< Dropped: the Lamport time is too far ahead.
    std::uint64_t excess_messages = 0;       ///< Dropped: too large, or too many.
};

}  // namespace memberlist::serf
