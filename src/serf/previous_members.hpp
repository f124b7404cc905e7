// PreviousMembers: the members of our last run that this run has not heard of, and when to dial
// them. Go tries those that were alive, once, and stops at the first that answers.
//
// Each is dialed at least once, or else groups that restart together could stay apart. While we are
// alone, all are dialed again and again. Once we have company, only those that had failed are, as
// if we had never stopped: the others may have left in the meantime.
//
// The second round is the last resort of a node that has neither seeds nor peers: it takes any name
// at these addresses. It dials one at a time, because they may belong to several clusters by now.
//
// Those that had answered us come first, because anybody could have invented the others, and the
// living come before the failed. Apart from that, the order is random. Not thread-safe.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "base/rng.hpp"
#include "serf/core/member_table.hpp"
#include "serf/core/recent_intents.hpp"
#include "serf/core/snapshot.hpp"

namespace memberlist::serf {

class PreviousMembers {
public:
    struct Step {
        std::vector<SnapshotMember> to_dial;
        Duration pause{};             // before the next step, once all of them are done
        std::string snapshot_lines;   // about members that we give up
        bool is_last_resort = false;  // a member that was alive need not answer to its name
    };

    // `reconnect_timeout`: how long a node with company dials failed members.
    PreviousMembers(const Snapshot& snapshot, const std::string& ourselves, Duration reconnect_timeout,
                    Rng rng);

    bool empty() const { return waiting_.empty() && tried_.empty(); }
    void clear();
    // `known`: the members of this run. `intents`: what they say about others; those who have left
    // are given up.
    Step next(TimePoint now, const MemberTable& known, const RecentIntents& intents, bool has_seeds = false);
    // The lines that name them in a snapshot.
    std::string lines(const MemberTable& known) const;

private:
    Step end_round(TimePoint now, const MemberTable& known);

    const Duration reconnect_timeout_;
    Rng rng_;
    std::deque<SnapshotMember> waiting_;  // in this round
    std::deque<SnapshotMember> tried_;
    std::size_t round_ = 0;
    Duration pause_ = std::chrono::seconds(1);  // after this round
    std::optional<TimePoint> company_since_;
};

}  // namespace memberlist::serf
