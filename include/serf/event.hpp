// The events that a Serf node reports through serf::Config::events and serf::Config::on_event.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "memberlist/bytes.hpp"
#include "memberlist/event.hpp"
#include "memberlist/export.hpp"
#include "memberlist/time.hpp"
#include "serf/member.hpp"

namespace memberlist::serf {

// The kind of a membership change. Go: EventType.
enum class MemberChange : std::uint8_t {
    join,    ///< The members joined, or came back.
    leave,   ///< The members left, or were declared to have left.
    failed,  ///< The members stopped answering.
    update,  ///< The members' tags or addresses changed.
    reap,    ///< The members left or failed long ago, and are forgotten now.
};

// Returns Serf's name for the event, such as "member-join".
MEMBERLIST_API std::string_view member_change_name(MemberChange change) noexcept;

// Members changed. One event may name several members if events are coalesced
// (Config::coalesce_period). A very large batch is split into several events.
struct MemberEvent {
    MemberChange change = MemberChange::join;  ///< What happened to all of `members`.
    std::vector<Member> members{};             ///< The members that changed; never empty.
};

// A user event, sent by any member with Serf::user_event().
struct UserEvent {
    std::string name{};    ///< Chosen by the sender.
    Bytes payload{};       ///< The sender's data.
    bool coalesce = true;  ///< Whether only the last of several events with this name matters.
    LamportTime time = 0;  ///< When it was sent, on the cluster's event clock.
};

// Which of the user events from before a Serf::join() the node reports.
enum class Replay : std::uint8_t {
    /// Those that it has missed as a member of that cluster: during a partition or, with
    /// Config::snapshot, while it was down. A new member reports none.
    missed,
    none,  ///< None. Go: Join(addrs, true).
    all,   ///< All that the members keep, unless its snapshot has them. Go: Join(addrs, false).
};

// A question from a member; answer it with Serf::respond(). Go: Query.
struct Query {
    std::string name{};    ///< Chosen by the sender.
    Bytes payload{};       ///< The sender's data.
    std::string source{};  ///< The member that asks.
    TimePoint deadline{};  ///< Answers after this time are refused.
    LamportTime time = 0;  ///< When it was sent, on the cluster's query clock.
    std::uint32_t id = 0;  ///< Together with `time`, identifies the query.
};

// Another node uses our name, and most members consider that node, not us, the owner of the name.
// This node has stopped without leaving.
struct NameLost {
    Member other{};  ///< The node that keeps the name.
};

// Any event. SeedsTried is memberlist's, about Config::node.seeds.
using Event = std::variant<MemberEvent, UserEvent, Query, NameLost, ::memberlist::SeedsTried>;

}  // namespace memberlist::serf
