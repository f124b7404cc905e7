#include "core/state/member_table.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "base/reserve_room.hpp"

namespace memberlist::core {

namespace {

bool looks_like_address(std::string_view name) {
    return name.find_first_not_of("0123456789abcdefABCDEF.:") == std::string_view::npos;
}

}  // namespace

MemberId MemberTable::insert(Description description, std::uint32_t name_hash, Rng& rng) {
    MEMBERLIST_ASSERT(!find(description.name()));
    reserve_room(all_);
    by_name_.reserve(by_name_.size() + 1);
    const auto id = static_cast<MemberId>(members_.insert(Member(std::move(description))));
    // Nothing allocates from here on.
    const std::string_view name = (*this)[id].name();
    by_name_.insert({name, name_hash}, static_cast<std::uint32_t>(id));
    ++counts_[static_cast<std::size_t>(NodeState::dead)];
    bytes_ += bytes_of((*this)[id].description);
    names_like_addresses_ += looks_like_address(name) ? 1U : 0U;

    const bool had_its_turn = rng.below(live_count() + 1) < until(Part::probed).size();
    (*this)[id].probe_round = had_its_turn ? round_ : round_ - 1;
    (*this)[id].position = static_cast<std::uint32_t>(all_.size());
    all_.push_back(id);
    ++end(Part::left);
    move(id, Part::dead);
    return id;
}

void MemberTable::remove(MemberId id) {
    Member& member = (*this)[id];
    --counts_[static_cast<std::size_t>(member.state)];
    bytes_ -= bytes_of(member.description);
    names_like_addresses_ -= looks_like_address(member.name()) ? 1U : 0U;
    MEMBERLIST_ASSERT(contains(id) && !member.suspicion_timer);
    move(id, Part::left);
    swap_positions(member.position, all_.size() - 1);
    all_.pop_back();
    --end(Part::left);
    by_name_.erase(member.name(), static_cast<std::uint32_t>(id));
    members_.erase(static_cast<std::uint32_t>(id));
    by_name_.shrink();  // `all_` is small, so it keeps its capacity
}

void MemberTable::describe(MemberId id, Description description) {
    Member& member = (*this)[id];
    MEMBERLIST_ASSERT(member.name() == description.name());
    bytes_ += bytes_of(description);
    bytes_ -= bytes_of(member.description);
    member.description = std::move(description);
}

void MemberTable::set_state(MemberId id, NodeState state, TimePoint now) {
    Member& member = (*this)[id];
    --counts_[static_cast<std::size_t>(member.state)];
    ++counts_[static_cast<std::size_t>(state)];
    member.state = state;
    member.state_changed = now;
    move(id, part_of(member));
}

// --- the parts of the list -----------------------------------------------------------------------

MemberTable::Part MemberTable::part_of(const Member& member) const {
    if (member.state == NodeState::dead) return Part::dead;
    if (member.state == NodeState::left) return Part::left;
    return member.probe_round == round_ ? Part::probed : Part::waiting;
}

// `all_` is divided into adjacent parts (see Part). Moves the member to the part `to`, one part at
// a time: it becomes the last of its part (to move towards the end) or the first (towards the
// beginning), and then the border moves past it.
void MemberTable::move(MemberId id, Part to) {
    const Member& member = (*this)[id];
    MEMBERLIST_ASSERT(member.position < all_.size() && all_[member.position] == id);
    auto part = static_cast<std::size_t>(std::upper_bound(ends_.begin(), ends_.end(), member.position) -
                                         ends_.begin());
    const auto wanted = static_cast<std::size_t>(to);
    for (; part < wanted; ++part) swap_positions(member.position, --ends_[part]);
    for (; part > wanted; --part) swap_positions(member.position, ends_[part - 1]++);
}

void MemberTable::swap_positions(std::size_t a, std::size_t b) {
    if (a == b) return;
    std::swap(all_[a], all_[b]);
    (*this)[all_[a]].position = static_cast<std::uint32_t>(a);
    (*this)[all_[b]].position = static_cast<std::uint32_t>(b);
}

std::optional<MemberId> MemberTable::next_to_probe(Rng& rng) {
    const std::size_t probed = until(Part::probed).size();
    if (probed == live_count()) return std::nullopt;
    const MemberId id = all_[probed + rng.below(live_count() - probed)];
    (*this)[id].probe_round = round_;
    move(id, Part::probed);
    return id;
}

void MemberTable::start_round() {
    ++round_;
    end(Part::probed) = 0;
}

// --- searches ------------------------------------------------------------------------------------

const Member* MemberTable::find_live(const SocketAddress& address) const {
    const Member* found = nullptr;
    for (const MemberId id : live()) {
        const Member& member = (*this)[id];
        if (member.is_unreachable || member.address() != address) continue;
        found = &member;
        if (member.has_answered) break;
    }
    return found;
}

void pick_random(const MemberTable& members, std::span<const MemberId> candidates, std::size_t wanted,
                 Rng& rng, FunctionRef<bool(const Member&)> passes, std::vector<MemberId>& out) {
    out.clear();
    if (candidates.size() < 3 * wanted) {
        out.assign(candidates.begin(), candidates.end());
        rng.shuffle(std::span(out));
        std::erase_if(out, [&](MemberId id) { return !passes(members[id]); });
        if (out.size() > wanted) out.resize(wanted);
        return;
    }
    const auto consider = [&](MemberId id) {
        if (std::find(out.begin(), out.end(), id) == out.end() && passes(members[id])) out.push_back(id);
    };
    constexpr std::size_t draws_max = 3'072;
    const std::size_t draws = 3 * candidates.size();
    for (std::size_t draw = 0; draw < std::min(draws, draws_max) && out.size() < wanted; ++draw)
        consider(candidates[rng.below(candidates.size())]);
    if (draws <= draws_max) return;
    // Random draws have found too few members that pass the caller's filter. Looking at each
    // candidate once is much faster than drawing further.
    const std::size_t live = members.live_count();
    const std::size_t first = rng.below(live);
    for (std::size_t i = 0; i < candidates.size() && out.size() < wanted; ++i)
        consider(candidates[i < live ? (first + i) % live : i]);
}

}  // namespace memberlist::core
