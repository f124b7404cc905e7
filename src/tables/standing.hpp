// Standing: what we know about whether a member holds the table. need_of(): what a sync needs from
// a member with that standing. docs/internals/tables.md describes both, under "Finding the holders"
// and "Syncing".
#pragma once

#include <variant>

#include "tables/context.hpp"

namespace memberlist::tables {

// Nothing shows whether the member holds the table. Silence proves nothing, as packets get lost.
struct Unknown {};
// The member has the table open: it has sent a payload, or another holder has named its map.
struct Holder {
    LogicalTime since = 0;
};
// The member has said that it lacks the table. If it opens the table later, its own sync finds us.
struct Refusing {};
// The member acks pings, but reads no requests, like a plain Go member. See Inquiries.
struct Ignoring {};
// The member was missing from a settled answer, in which a holder that is caught up names all
// holders. This standing spares a newcomer from asking every plain Go member, but counts only as
// long as some holder gives settled answers.
struct Unnamed {
    // Until this time, a sync waits for the member's own answer, because the holder may be cut off
    // from the member.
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
    LogicalTime answered = 0;  // the id of the last compare that the member has answered
    LogicalTime failed = 0;    // when a compare with the member last ended without an answer

    template <class Kind>
    bool is() const {
        return std::holds_alternative<Kind>(standing);
    }
};

// One attempt of a sync to hear from the members.
struct Poll {
    LogicalTime begun = 0;
    TimePoint skips_from{};  // from this time on, the sync may skip silent members
};

enum class Need : std::uint8_t {
    nothing,
    its_answer,  // the sync asks the member, and waits for the answer
    // The sync waits without asking, because a holder is expected to tell us about the member.
    waiting,
};

// What the poll still needs from this member. `last_settled` is the id of the last compare that got
// a settled answer, from any member.
Need need_of(const Evidence& member, const Poll& poll, LogicalTime last_settled, TimePoint now);

}  // namespace memberlist::tables
