// Queries: questions to all members, or to some of them, and their answers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "memberlist/bytes.hpp"
#include "memberlist/time.hpp"
#include "serf/member.hpp"

namespace memberlist::serf {

// Identifies a query of this node, for Serf::cancel_query().
enum class QueryId : std::uint64_t {};

// A query that was sent.
struct StartedQuery {
    QueryId id{};          ///< For Serf::cancel_query().
    TimePoint deadline{};  ///< Later replies are ignored.
};

// Selects the members to ask, and how long to wait for them. Go: QueryParam.
struct QueryOptions {
    /// The names of the members to ask. If it is empty, all members are asked.
    std::vector<std::string> nodes{};
    /// Only members whose tags match these regular expressions, in RE2's syntax. An expression
    /// matches if it is found anywhere in the value. A member without the tag counts as having it
    /// with an empty value.
    std::map<std::string, std::string> tags{};
    /// Whether members confirm that they have received the query.
    bool wants_acks = false;
    /// How many other members also pass on each answer, in case a packet is lost; 0 to 255. Members
    /// that run this library use at most 9 other members, even if this is higher.
    std::uint8_t relay_factor = 0;
    /// How long answers are accepted. Zero: 16 gossip intervals, more in large clusters.
    Duration timeout{};
    /// Whether to send the query straight to the live members among `nodes`, in one packet each,
    /// instead of gossiping it. It then costs other members nothing, but is not repeated if the
    /// packet is lost. `nodes` must not be empty.
    bool is_direct = false;
    /// The query ends as soon as this many members have answered; acks do not count. Zero: it ends
    /// at its timeout. Fewer answers are no error, so count them.
    std::size_t enough = 0;
};

// One message about a query of ours.
struct QueryReply {
    /// The kinds of replies.
    enum class Kind : std::uint8_t {
        ack,     ///< The member has received the query.
        answer,  ///< The member has answered.
        end,     ///< The last reply of every query; `from` is empty.
    };
    Kind kind = Kind::end;  ///< The kind of this reply.
    std::string from{};     ///< The member's name.
    Bytes payload{};        ///< The member's answer.
};

// All replies to a query.
struct QueryReplies {
    std::vector<std::string> acks{};         ///< The members that confirmed receiving the query.
    std::map<std::string, Bytes> answers{};  ///< The answers, by the member's name.
};

// Which members list this node under its current address. Members that did not answer are in
// neither list.
struct Recognition {
    std::vector<std::string> by;  ///< Members that list this node.
    /// Members that do not list this node as alive at its address.
    std::vector<std::string> not_by;
};

}  // namespace memberlist::serf
