// LostMembers: remembers failed members for longer than the member table does.
//
// The Reconnector tries to reach the members that have answered us before (Member::has_answered).
// The others may never have existed; they only help to recognize our own cluster (ClusterCheck).
//
// Bounded: when the list is full, a new member replaces a random one that has not answered us. If
// all listed members have answered, a new member that has answered replaces any of them, and one
// that has not is dropped. Not thread-safe.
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
    bool has_answered = false;  ///< The member has answered us from `address`.
    TimePoint next_try = {};    ///< The member is not dialed before this time.
    bool has_left = false;      ///< It left and did not fail. Set only in NodeContext::former.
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
    // Removes a member that is back from the list. Ignores a name that is not in the list.
    void remove(std::string_view name);
    // Removes a member that has left at `incarnation`, unless the member had a higher incarnation
    // when it was lost.
    void remove_left(std::string_view name, std::uint32_t incarnation);
    void remove_if(FunctionRef<bool(const LostMember&)> is_forgotten);
    void remove_lost_before(TimePoint time) {
        remove_if([time](const LostMember& member) { return member.lost < time; });
    }

    const LostMember* find(std::string_view name) const;
    // Finds the lost member `name`. The caller must change neither its name nor `has_answered`.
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
    // How many of the lost members have answered us.
    std::size_t answered() const { return answered_; }

    // How many of the lost members have answered us and may be tried now.
    std::size_t due(TimePoint now) const;
    // Picks at random one of the members that due() counts, and prefers those that were lost last.
    // Members lost earlier may be many and hardly ever come back; they must not keep the others
    // waiting. Returns null if nobody is due. The pointer is valid until the next change.
    LostMember* pick(TimePoint now, Rng& rng);

    // The index by name, so that tests can inspect its hash buckets.
    const NameTable<std::size_t>& by_name() const { return by_name_; }

private:
    void remove_at(std::size_t position);
    void exchange(std::size_t a, std::size_t b);

    std::size_t members_max_;
    std::vector<LostMember> members_;  // members that have answered us come first
    std::size_t answered_ = 0;
    NameTable<std::size_t> by_name_;  // maps a name to its index in `members_`
};

}  // namespace memberlist::core
