#include "tables/standing.hpp"

namespace memberlist::tables {

Need need_of(const Evidence& member, const Poll& poll, LogicalTime last_settled, TimePoint now) {
    // Rule 1: the member has answered during this poll, or has no table to answer from.
    if (member.answered > poll.begun || member.is<Refusing>() || member.is<Ignoring>()) return Need::nothing;
    // Rule 2: a member that has joined late is skipped, unless it is known to hold the table.
    // Otherwise no sync would end in a cluster that keeps growing.
    const auto* const joined = std::get_if<JoinedAt>(&member.arrival);
    const bool is_latecomer = joined != nullptr && joined->time > poll.skips_from;
    if (is_latecomer && !member.is<Holder>()) return Need::nothing;
    // Rule 3: until a member with an up-to-date table answers, any member may be the only one with
    // some entries.
    if (last_settled <= poll.begun) return member.is<Unnamed>() ? Need::waiting : Need::its_answer;
    // Rules 4 and 5: a member with an up-to-date table has told us which of this member's entries
    // it has, so we need not wait long for this member.
    if (const auto* const unnamed = std::get_if<Unnamed>(&member.standing))
        return now < unnamed->awaited_until ? Need::waiting : Need::nothing;
    // If that answer has not named this member, the answer's sender may still have met this member
    // while we waited. So we need another complete answer, to a request that we sent after our
    // request to this member failed.
    const bool is_spoken_for = member.is<Holder>() || last_settled > member.failed;
    if (member.failed > poll.begun && now >= poll.skips_from && is_spoken_for) return Need::nothing;
    // Rule 6: only the member itself has its latest changes.
    return Need::its_answer;
}

}  // namespace memberlist::tables
