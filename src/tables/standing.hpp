// Standing records what we know about whether a member holds (has opened) a replicated table.
// need_of() decides whether a sync, which brings our copy of the table up to date, must wait for
// that member. docs/internals/tables.md describes both, under "Finding the holders" and "Syncing".
#pragma once

#include <variant>

#include "tables/context.hpp"

namespace memberlist::tables {

// Nothing shows whether the member holds the table. Silence proves nothing, as packets get lost.
struct Unknown {};
// The member has the table open: it has sent a message about the table, or another member with the
// table has named this member's map.
struct Holder {
    LogicalTime since = 0;
};
// The member has said that it lacks the table. If it opens the table later, it will contact us.
struct Refusing {};
// The member acks pings, but reads no requests, like a plain Go member. See Inquiries.
struct Ignoring {};
// The member was missing from a settled answer, in which a member that is caught up names all
// members that hold the table. This standing spares a newcomer from asking every plain Go member,
// but counts only as long as some member gives settled answers.
struct Unnamed {
    // Until this time, a sync waits for the member's own answer, because the node that left the
    // member out may merely be cut off from it.
    TimePoint awaited_until;
};

using Standing = std::variant<Unknown, Holder, Refusing, Ignoring, Unnamed>;

// When a member joined. A sync does not wait for every member that joins after it has begun.
struct FromTheStart {};
struct JoinedAt {
    TimePoint time;
};
using Arrival = std::variant<FromTheStart, JoinedAt>;

// What one member has shown us since it last joined.
struct Evidence {
    Standing standing = Unknown{};
    Arrival arrival = FromTheStart{};
    // The id of our last request for the member's versions that the member has answered.
    LogicalTime answered = 0;
    // When such a request for its versions last ended without an answer.
    LogicalTime failed = 0;

    template <class Kind>
    bool is() const {
        return std::holds_alternative<Kind>(standing);
    }
};

// One attempt of a sync to hear from the members which versions of the table they have.
struct Poll {
    LogicalTime begun = 0;
    TimePoint skips_from{};  // from this time on, the sync may skip silent members
};

enum class Need : std::uint8_t {
    nothing,
    its_answer,  // the sync asks the member, and waits for the answer
    // The sync waits without asking, because a member that holds the table is expected to tell us
    // about this member.
    waiting,
};

// Whether the poll must still ask this member, or wait for it. `last_settled` is the id of our last
// request that got a settled (complete) answer, from any member.
Need need_of(const Evidence& member, const Poll& poll, LogicalTime last_settled, TimePoint now);

}  // namespace memberlist::tables
