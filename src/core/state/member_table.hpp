// MemberTable: stores all members that we know, ourselves included.
//
// A MemberId stays valid until its member is removed; after that, a new member may reuse it. Live
// members are listed separately from dead and departed ones, so finding a live member stays fast
// however many have left. If an allocation fails, the table stays as it was. Not thread-safe.
//
// The table also chooses whom the failure detector probes next: each live member once per round, in
// random order. A new member joins the current round at a random point, so no member waits longer
// than two rounds (SWIM section 4.3).
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "base/deadline_index.hpp"
#include "base/function_ref.hpp"
#include "base/name_index.hpp"
#include "base/rng.hpp"
#include "base/slots.hpp"
#include "core/state/compact_node.hpp"
#include "core/state/suspicion.hpp"

namespace memberlist::core {

enum class MemberId : std::uint32_t {};

struct Member : CompactNode {
    explicit Member(Description description_) : CompactNode{std::move(description_)} {}

    // The public part of the record, for callers that keep a copy of it.
    const CompactNode& as_node() const { return *this; }

    // Declared first, so that they fill the padding of CompactNode.
    bool has_answered = false;            ///< See NodeContext::note_answer().
    bool is_alive_elsewhere : 1 = false;  ///< Dead in our table, but a peer has called it alive.
    bool has_refused : 1 = false;         ///< Its host refused a probe; no direct ack since.
    bool has_returned : 1 = false;        ///< It was suspect or dead before it became alive.
    bool has_refuted : 1 = false;         ///< It was suspect before it became alive.
    bool keeps_state : 1 = false;         ///< Its push/pulls have carried an application's state.

    std::unique_ptr<Suspicion> suspicion;  ///< While the state is suspect; otherwise null.
    TimerId suspicion_timer;
    TimePoint next_correction{};  ///< We send no correction about this member before this time.
    /// We report no conflict over this member's name before this time.
    TimePoint next_conflict{};

    // Only MemberTable writes these two fields.
    std::uint32_t position = 0;  ///< The member's index in MemberTable::all().
    /// The last round of probes over all members in which this member was picked.
    std::uint32_t probe_round = 0;
};
static_assert(sizeof(Member) == 64, "a large cluster has very many of them");

class MemberTable {
public:
    MemberTable() : MemberTable(HashKey{}) {}
    explicit MemberTable(const HashKey& hash_key) : by_name_(hash_key) {}

    // Inserts a dead member with incarnation 0. Its name must be new.
    MemberId insert(Description description, Rng& rng) {
        const std::uint32_t name_hash = hashed(description.name()).hash;
        return insert(std::move(description), name_hash, rng);
    }
    MemberId insert(Description description, std::uint32_t name_hash, Rng& rng);
    // Makes room in the name index for `members` members at once. Letting the index grow by itself
    // would make single steps of the node take long.
    void expect(std::size_t members) { by_name_.reserve(std::max(members, size())); }
    // Frees the room that expect() has made, if far fewer members have come.
    void expect_no_more() { by_name_.shrink(); }
    // Invalidates `id`. The caller must have canceled the member's timers.
    void remove(MemberId id);

    HashedName hashed(std::string_view name) const { return by_name_.hashed(name); }
    // Inlined, because returning a small std::optional from a call takes as long as the search.
    [[gnu::always_inline]] std::optional<MemberId> find(const HashedName& name) const {
        const auto found = by_name_.find(name, [this](std::uint32_t id) { return members_[id].name(); });
        if (!found) return std::nullopt;
        return static_cast<MemberId>(*found);
    }
    std::optional<MemberId> find(std::string_view name) const { return find(hashed(name)); }
    // Whether `id` names a member. An id that was valid once may name
    // another one now.
    bool contains(MemberId id) const { return members_.contains(static_cast<std::uint32_t>(id)); }
    Member& operator[](MemberId id) { return members_[static_cast<std::uint32_t>(id)]; }
    const Member& operator[](MemberId id) const { return members_[static_cast<std::uint32_t>(id)]; }

    // Size of the whole table in a push/pull: names, metadata and the rest of each entry.
    std::size_t bytes() const { return bytes_; }
    static std::size_t bytes_of(std::size_t name_bytes, std::size_t meta_bytes) {
        return name_bytes + meta_bytes + fixed_bytes_per_member;
    }
    static std::size_t bytes_of(const Description& description) {
        return bytes_of(description.name().size(), description.meta().size());
    }
    // Replaces what the member says about itself. Its name must not change.
    void describe(MemberId id, Description description);

    // All members, including dead and left ones until they are removed (Go: the estimated number of
    // nodes).
    std::size_t size() const { return all_.size(); }

    // Every MemberId is below this number.
    std::size_t slots() const { return members_.end(); }

    // The members in these lists are in no particular order, and the lists are valid until the next
    // change of the table. Each list begins with all members of the list above it.
    std::span<const MemberId> live() const { return until(Part::waiting); }
    std::span<const MemberId> live_and_dead() const { return until(Part::dead); }
    std::span<const MemberId> all() const { return all_; }

    // Picks a random live member that has not been probed in this round, and marks it as probed.
    // Returns nullopt once all live members have had their turn.
    std::optional<MemberId> next_to_probe(Rng& rng);
    void start_round();

    // Members that are neither dead nor left (Go: Members()).
    std::size_t live_count() const { return live().size(); }
    std::size_t count(NodeState state) const { return counts_[static_cast<std::size_t>(state)]; }
    // All state changes go through here, which keeps the counts right.
    void set_state(MemberId id, NodeState state, TimePoint now);

    // The member that lives at `address`, preferably one that has answered us; null if there is
    // none. O(members).
    const Member* find_live(const SocketAddress& address) const;

    // Whether a member may have an address as its name. Few clusters do that.
    bool has_names_like_addresses() const { return names_like_addresses_ > 0; }

    const NameIndex& by_name() const { return by_name_; }

private:
    // The size of a push/pull entry without name and metadata: keys, numbers, address and versions.
    static constexpr std::size_t fixed_bytes_per_member = 80;

    // `all_` consists of these parts, in this order. Live members are `probed` if they have had
    // their turn in this round, and otherwise `waiting`.
    enum class Part : std::uint8_t { probed, waiting, dead, left };

    std::size_t& end(Part part) { return ends_[static_cast<std::size_t>(part)]; }
    std::span<const MemberId> until(Part part) const {
        return std::span(all_).first(ends_[static_cast<std::size_t>(part)]);
    }
    Part part_of(const Member& member) const;
    void move(MemberId id, Part to);
    void swap_positions(std::size_t a, std::size_t b);

    Slots<Member> members_;  // by MemberId
    std::vector<MemberId> all_;
    std::array<std::size_t, 4> ends_{};  // where each Part ends in `all_`
    std::uint32_t round_ = 1;
    NameIndex by_name_;
    std::array<std::size_t, 4> counts_{};  // by NodeState
    std::size_t bytes_ = 0;
    std::size_t names_like_addresses_ = 0;
};

// Picks `wanted` different members in random order, or fewer if not enough pass the filter.
// `candidates` is one of the table's lists. Considers all candidates if there are fewer than three
// times `wanted`; otherwise makes at most three draws per candidate (Go: util.go kRandomNodes).
// With over 1,024 candidates, it stops after 3,072 draws and then looks at each once, beginning
// with live members.
void pick_random(const MemberTable& members, std::span<const MemberId> candidates, std::size_t wanted,
                 Rng& rng, FunctionRef<bool(const Member&)> passes, std::vector<MemberId>& out);

}  // namespace memberlist::core
