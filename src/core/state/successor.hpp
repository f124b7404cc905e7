// Successor: the alive member that follows us in a ring on which all C++ nodes agree. Gossip sends
// each message along that ring, so that it reaches every member (gossip/gossip.hpp). Go has no
// counterpart.
//
// The ring is ordered by an unkeyed hash of the names. In the order of the names themselves, the Go
// members of a cluster would often follow each other, and gain nothing. Not thread-safe.
#pragma once

#include <optional>

#include "base/keyed_hash.hpp"
#include "core/state/member_table.hpp"

namespace memberlist::core {

class Successor {
public:
    // `members` outlives this object.
    Successor(const MemberTable& members, std::string_view own_name)
        : members_(members), own_place_(place_of(own_name)) {}

    // The member `id` has become alive. It becomes our successor if it is closer than the present
    // one.
    void on_alive(TimePoint now, MemberId id) {
        const Neighbor before = next_;
        if (!take_if_closer(id)) return;
        if (now >= settled_) displaced_ = before;
        settled_ = now + std::chrono::seconds(1);
    }

    // Returns our successor, if we have one. Scans all live members if the last successor is no
    // longer alive.
    std::optional<MemberId> find() {
        if (is_alive(next_)) return next_.id;
        next_ = {};
        for (const MemberId id : members_.live()) {
            if (members_[id].state == NodeState::alive) take_if_closer(id);
        }
        return next_.id;
    }

    // Our previous successor, if newcomers have taken its place in the ring within the last second.
    std::optional<MemberId> displaced(TimePoint now) const {
        return now < settled_ && is_alive(displaced_) ? displaced_.id : std::nullopt;
    }

private:
    struct Neighbor {
        std::optional<MemberId> id;
        std::uint64_t distance = ~std::uint64_t{0};
    };

    static std::uint64_t place_of(std::string_view name) { return siphash::hash<1, 3>({}, name); }
    // How far the member is ahead of us in the ring. Our own record wraps around to the largest
    // distance, so it is never chosen.
    std::uint64_t distance_to(MemberId id) const { return place_of(members_[id].name()) - own_place_ - 1; }
    bool take_if_closer(MemberId id) {
        const std::uint64_t distance = distance_to(id);
        if (distance >= next_.distance) return false;
        next_ = {id, distance};
        return true;
    }
    // Also compares the distance, because the neighbor's id may have been reused for another
    // member.
    bool is_alive(const Neighbor& neighbor) const {
        return neighbor.id && members_.contains(*neighbor.id) &&
               members_[*neighbor.id].state == NodeState::alive &&
               distance_to(*neighbor.id) == neighbor.distance;
    }

    const MemberTable& members_;
    const std::uint64_t own_place_;
    Neighbor next_;
    Neighbor displaced_;
    TimePoint settled_ = TimePoint::min();
};

}  // namespace memberlist::core
