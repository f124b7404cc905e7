// Context: the state that all parts of one table share. Outputs: what those parts ask the node to
// do.
#pragma once

#include <string>
#include <vector>

#include "base/rng.hpp"
#include "base/seams/disputed_members.hpp"
#include "memberlist/table.hpp"

namespace memberlist::tables {

// A counter that orders the events of one table, even those at the same clock time. The logical
// time at which a request is made also serves as its id.
using LogicalTime = std::uint64_t;

struct Outputs {
    struct Send {
        enum Kind : std::uint8_t { news, plain_request, stream_request, ping };

        Kind kind = news;
        std::string member;
        Bytes payload{};
        // The id to report with the result; 0 for a message that only passes changes on.
        LogicalTime request = 0;
        Duration timeout{};
    };
    struct EndedSync {
        OpId id{};
        Error result;  // a code of zero means success
    };

    std::vector<Send> sends;
    std::vector<EndedSync> ended_syncs;
    // Why the table cannot catch up. Set only at the moment when the table gets stuck.
    std::optional<std::string> why_stuck;
    std::uint64_t failed_pulls = 0;
    // The members whose maps no longer fit TableLimits::total_bytes.
    std::vector<std::string> omitted;
    std::vector<std::string> malformed_senders;
};

struct Timing {
    // The time between two sends of recent changes, and between two groups of requests for
    // versions.
    Duration round{};
    // The time between the periodic comparisons of versions, which repair lost changes.
    Duration compare{};
    Duration answer_timeout{};  // how long we wait for a member before we ask another
    // The timeout of a request for maps doubles after each timeout, up to this limit.
    Duration pull_timeout{};
};

// What the node knows about which members ignore requests. All tables of the node share this
// knowledge; see Inquiries.
struct MemberKnowledge {
    virtual ~MemberKnowledge() = default;

    virtual bool ignores_requests(const std::string& member) const = 0;
    virtual void note_requests_ignored(const std::string& member) = 0;
    // Whether a table is testing, with pings and requests, if the member ignores requests.
    virtual bool is_under_inquiry(const std::string& member) const = 0;
};

struct Context {
    std::string self;
    TableLimits limits;
    Timing timing;
    std::size_t packet_bytes = 0;  // the largest payload that fits a packet
    Rng rng;
    // Must outlive the table. Null if the table shares no knowledge with other tables.
    MemberKnowledge* knowledge = nullptr;
    DisputedMembers disputed{};
    Outputs out{};
    LogicalTime logical_time = 0;
};

}  // namespace memberlist::tables
