// LostMembers: failed members, remembered for longer than the member table does.
//
// The Reconnector tries to reach the members that have answered us before (Member::has_answered).
// The others may never have existed; they only help to recognize our own cluster (ClusterCheck).
//
// Bounded: when the list is full, a new member replaces a random one that has not answered us. If
// all have, it replaces any of them, or is dropped if it has not answered us itself. Not
// thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/function_ref.hpp"
#include "base/keyed_hash.hpp"
#include "base/rng.hpp"
#include "core/state/attempt.hpp"
#include "memberlist/address.hpp"
#include "memberlist/time.hpp"

namespace memberlist::core {

struct LostMember {
    std::string name;
    SocketAddress address;
    std::uint32_t incarnation = 0;
    TimePoint lost{};
    bool has_answered = false;  ///< It has answered us from `address`.
    TimePoint next_try = {};    ///< Not to be tried before then.
    bool has_left = false;      ///< Only in NodeContext::former.
    AddressOrigin origin = AddressOrigin::failed_member;
    Attempt attempt{};

    bool is_previous() const { return origin != AddressOrigin::failed_member; }
};

class LostMembers {
public:
    // A `members_max` of 0 remembers nobody.
    explicit LostMembers(std::size_t members_max, const HashKey& hash_key = {})
        : members_max_(members_max), by_name_(0, KeyedHash(hash_key)) {}

    // Replaces the entry of that name, if any.
    void add(LostMember member, Rng& rng);
    // The member is back. Ignores a name that is not in the list.
    void remove(std::string_view name);
    // The member has left at `incarnation`. Ignored if that was before it was lost.
    void remove_left(std::string_view name, std::uint32_t incarnation);
    void remove_if(FunctionRef<bool(const LostMember&)> is_forgotten);
    void remove_lost_before(TimePoint time) {
        remove_if([time](const LostMember& member) { return member.lost < time; });
    }

    const LostMember* find(std::string_view name) const;
    // The caller must change neither the name nor `has_answered`.
    LostMember* find(std::string_view name) {
        return const_cast<LostMember*>(std::as_const(*this).find(name));
    }
    bool contains(std::string_view name, const SocketAddress& address) const {
        const LostMember* lost = find(name);
        return lost != nullptr && lost->address == address;
    }
    bool has_answered_at(std::string_view name, const SocketAddress& address) const {
        const LostMember* lost = find(name);
        return lost != nullptr && lost->has_answered && lost->address == address;
    }
    std::span<const LostMember> all() const { return members_; }
    std::size_t size() const { return members_.size(); }
    // Members that have answered us.
    std::size_t answered() const { return answered_; }

    // Members that have answered us and that we may try now.
    std::size_t due(TimePoint now) const;
    // Picks a random one of these, and prefers those that were lost last. Earlier losses may be
    // many and hardly ever come back; they must not keep the others waiting. Null if nobody is due.
    // Valid until the next change.
    LostMember* pick(TimePoint now, Rng& rng);

    // Positions by name, for tests of the buckets.
    const NameTable<std::size_t>& by_name() const { return by_name_; }

private:
    void remove_at(std::size_t position);
    void exchange(std::size_t a, std::size_t b);

    std::size_t members_max_;
    std::vector<LostMember> members_;  // members that have answered us come first
    std::size_t answered_ = 0;
    NameTable<std::size_t> by_name_;  // positions
};

}  // namespace memberlist::core
