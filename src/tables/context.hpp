// Context: what all parts of one table share, and Outputs: what they ask of the node.
#pragma once

#include <string>
#include <vector>

#include "base/rng.hpp"
#include "memberlist/table.hpp"

namespace memberlist::tables {

// Numbers requests, wishes for pulls and syncs in the order in which they began.
using Ticket = std::uint64_t;

struct Outputs {
    struct Send {
        std::string member;
        Bytes payload;
        Ticket request = 0;  // 0 for news
        Duration timeout{};
    };

    std::vector<Send> sends;
    std::vector<OpId> synced;
    std::vector<std::string> omitted;  // members whose maps have ceased to fit
    std::vector<std::string> malformed_senders;
};

struct Timing {
    Duration round{};         // between rounds of news, and between waves of compares
    Duration compare{};       // between compares at rest
    Duration patience{};      // for an answer, before we turn to another member
    Duration pull_timeout{};  // the longest
};

struct Context {
    std::string self;
    TableLimits limits;
    Timing timing;
    std::size_t packet_bytes = 0;  // of the largest news
    Rng rng;
    Outputs out{};
    Ticket last_ticket = 0;
};

}  // namespace memberlist::tables
