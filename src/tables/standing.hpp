// Standing: what we know about whether a member holds the table. need_of(): what a sync makes of
// that. docs/internals/tables.md has both, under "Finding the holders" and "Syncing".
#pragma once

#include <variant>

#include "tables/context.hpp"

namespace memberlist::tables {

// There is no evidence either way. Silence is none.
struct Unknown {};
// It has sent a payload, or another holder has named its map.
struct Holder {
    LogicalTime since = 0;
};
// It has said that it lacks the table. If it opens the table later, its own sync finds us.
struct Refusing {};
// It hears us, but reads no requests, as a plain Go member. See Inquiries.
struct Ignoring {};
// The settled answer from which we caught up did not name it. That spares a newcomer from asking
// every plain Go member, but is only as good as the holders who still speak for the others.
struct Unnamed {
    // Its own answer may be just behind, and the holder may be cut off from it.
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
    LogicalTime answered = 0;  // the last compare that it has answered
    LogicalTime failed = 0;    // when a compare with it last ended without an answer

    template <class Kind>
    bool is() const {
        return std::holds_alternative<Kind>(standing);
    }
};

// One attempt of a sync to hear from the members.
struct Poll {
    LogicalTime begun = 0;
    TimePoint skips_from{};  // silent members have had their time by then
};

enum class Need : std::uint8_t {
    nothing,
    its_answer,  // the sync asks the member, and waits for it
    waiting,     // the sync waits without asking, because a holder is expected to speak for it
};

// `last_settled`: the last compare that got a settled answer, from any member.
Need need_of(const Evidence& member, const Poll& poll, LogicalTime last_settled, TimePoint now);

}  // namespace memberlist::tables
