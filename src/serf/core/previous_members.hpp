// PreviousMembers: the members from before our restart that we have not heard of since.
// Memberlist's reconnector may dial them until they are found or given up. They stay in the
// snapshot as long, except that the file forgets the failed ones once we have found a peer. Not
// thread-safe.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/rng.hpp"
#include "memberlist/time.hpp"
#include "serf/core/snapshot.hpp"

namespace memberlist::serf {

class PreviousMembers {
public:
    PreviousMembers() = default;
    PreviousMembers(const Snapshot& snapshot, const std::string& ourselves);

    // Members that had answered us come first, because anybody could have invented the others, and
    // the living come before the failed. Apart from that, the order is random.
    std::vector<SnapshotMember> in_dialing_order(Rng& rng) const;
    bool contains(std::string_view name) const { return members_.contains(name); }
    // Whether one of them had not failed before our restart.
    bool has_living() const;
    // Returns false if there was no such member.
    bool remove(std::string_view name);
    // Call it whenever another node becomes a member. The first call returns the snapshot lines
    // that forget the failed members.
    std::string on_peer_found(TimePoint now);
    // Gives up the members that we have waited for too long, and returns the snapshot lines that
    // forget them. Call it from time to time while we have peers; a node that is alone gives up
    // nobody.
    std::string give_up_overdue(TimePoint now, Duration reconnect_timeout);
    // Returns the names of at most 1,024 previous members. Our push/pull state lists them, so that
    // these members recognize us when they restart later.
    std::vector<std::string_view> names() const;
    // Returns the snapshot lines that record the previous members.
    std::string lines() const;

private:
    std::map<std::string, SnapshotMember, std::less<>> members_;
    std::optional<TimePoint> peers_since_;
};

}  // namespace memberlist::serf
