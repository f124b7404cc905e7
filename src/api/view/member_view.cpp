#include "api/view/member_view.hpp"

#include <algorithm>
#include <utility>

#include "base/overloaded.hpp"

namespace memberlist::api {

namespace {

// Converts an event's Node to a CompactNode. If the member has not changed in `members` since the
// event, the result shares the description stored there, and takes the newer incarnation.
core::CompactNode compact(const Node& node, const core::MemberTable& members) {
    const auto id = members.find(node.name);
    const core::Member* const known = id ? &members[*id] : nullptr;
    const bool is_same = known != nullptr && known->address() == node.address &&
                         as_text(known->meta()) == as_text(node.meta) && known->versions() == node.versions;
    return {.description =
                is_same ? known->description
                        : core::Description({node.name, node.address, BytesView(node.meta), node.versions}),
            .state_changed = node.state_changed,
            .incarnation = is_same && known->state == node.state
                               ? std::max(known->incarnation, node.incarnation)
                               : node.incarnation,
            .state = node.state,
            .is_unreachable = node.is_unreachable};
}

}  // namespace

void MemberView::apply(const EventRecord& record, const core::MemberTable& members) {
    const std::uint64_t sequence = record.sequence;
    // `repair_` is set during the change, so that it stays set if memory runs out.
    const auto repair_before = std::exchange(repair_, Repair{});
    const auto put_node = [&](const Node& node) { put(compact(node, members), sequence); };
    std::visit(Overloaded{
                   [&](const NodeJoined& joined) { put_node(joined.node); },
                   [&](const NodeLeft& left) { remove(left.node.name, sequence); },
                   [&](const NodeUpdated& updated) { put_node(updated.node); },
                   [&](const NodeSuspected& suspected) { put_node(suspected.node); },
                   [&](const NodeUnreachable& unreachable) { put_node(unreachable.node); },
                   [&](const NodeRefuted& refuted) { put_node(refuted.node); },
                   [&](const NameConflict&) { count(sequence); },
                   [&](const UserMessage&) { count(sequence); },
                   [&](const SeedsTried&) { count(sequence); },
               },
               record.event);
    repair_ = repair_before;
}

// The entry that an edit replaces or removes is destroyed after the lock is released.
void MemberView::put(core::CompactNode node, std::uint64_t sequence) {
    std::optional<MemberTree::Entry> replaced;
    change(sequence,
           [&](MemberTree& tree, std::uint64_t edition) { replaced = tree.put(std::move(node), edition); });
}

void MemberView::remove(std::string_view name, std::uint64_t sequence) {
    std::optional<MemberTree::Entry> removed;
    change(sequence, [&](MemberTree& tree, std::uint64_t edition) { removed = tree.remove(name, edition); });
}

void MemberView::count(std::uint64_t sequence) {
    const std::lock_guard lock(mutex_);
    sequence_ = sequence;
}

// `seen` is declared before the lock so that it is destroyed after the lock is released.
void MemberView::change(std::uint64_t sequence,
                        FunctionRef<void(MemberTree& tree, std::uint64_t edition)> edit) {
    std::shared_ptr<MemberTree> seen;
    const std::lock_guard lock(mutex_);
    if (is_shared_) {
        seen = std::exchange(tree_, std::make_shared<MemberTree>(*tree_));
        ++edition_;
        is_shared_ = false;
    }
    edit(*tree_, edition_);
    sequence_ = sequence;
}

void MemberView::publish(const core::NodeContext& state, std::uint64_t over_limit) {
    refresh_local(state.self_member());
    copy_counters(state, over_limit);
    if (repair_) repair(state.members);
}

// The core remembers only the last few members whose incarnations have risen. If more have risen,
// we check the whole member table, `slots_per_step` entries in each call.
void MemberView::follow_incarnations(const core::NodeContext& state,
                                     FunctionRef<void(std::string_view)> on_risen) {
    const core::MemberTable& members = state.members;
    const auto follow = [&](core::MemberId id) {
        if (!members.contains(id) || members[id].is_gone()) return;
        const auto* const listed = tree_->find(members[id].name());
        if (listed == nullptr || listed->incarnation >= members[id].incarnation) return;
        auto risen = static_cast<const core::CompactNode&>(*listed);
        risen.incarnation = members[id].incarnation;
        put(std::move(risen), sequence_);
        on_risen(members[id].name());
    };
    if (state.renewals.count - renewals_seen_ > state.renewals.last.size()) {
        renewals_seen_ = state.renewals.count;
        slots_to_sweep_ = members.slots();
    }
    for (; renewals_seen_ < state.renewals.count; ++renewals_seen_) follow(state.renewals.at(renewals_seen_));
    constexpr std::size_t slots_per_step = 256;
    for (std::size_t i = 0; i < slots_per_step && slots_to_sweep_ > 0; ++i, --slots_to_sweep_) {
        swept_slot_ = (swept_slot_ + 1) % members.slots();
        follow(static_cast<core::MemberId>(swept_slot_));
    }
}

void MemberView::copy_counters(const core::NodeContext& state, std::uint64_t over_limit) {
    const std::lock_guard lock(mutex_);
    const Stats& counted = state.counters;
    stats_ = counted;
    stats_.dead = state.members.count(NodeState::dead);
    stats_.left = state.members.count(NodeState::left);
    stats_.lost = state.policy.core_owns_lost_members ? state.lost.answered() : 0;
    stats_.health_score = state.awareness.score();
    stats_.queued_broadcasts = state.broadcasts.size();
    stats_.broadcasts_dropped = state.broadcasts.dropped();
    oldest_broadcast_ = state.broadcasts.oldest();
    drops_ = state.drops.counters();
    drops_.count(Errc::limit_exceeded, over_limit);
    if (accusations_ != state.accusations.total()) {
        accusations_ = state.accusations.total();
        accusers_ = state.accusations.list();
    }
}

// Rebuilds a small part of the member list from the node's own table, after a change was lost for
// lack of memory. Events that are still to be reported do no harm: what they say is in that table
// already, or is overtaken by a later event.
void MemberView::repair(const core::MemberTable& members) {
    constexpr std::size_t chunks_per_step = 4;
    constexpr std::size_t slots_per_step = 1'024;
    // Chunks are counted from the end, because they may be split or merged meanwhile.
    std::size_t chunk = tree_->chunks() - std::min(repair_->chunks_done, tree_->chunks());
    for (std::size_t i = 0; i < chunks_per_step && chunk > 0; ++i) {
        --chunk;
        for (const std::string& name : departed(members, chunk)) remove(name, sequence_);
    }
    repair_->chunks_done = tree_->chunks() - chunk;

    std::size_t& slot = repair_->slots_done;
    const std::size_t end = std::min(members.slots(), slot + slots_per_step);
    for (; slot < end; ++slot) {
        const auto id = static_cast<core::MemberId>(slot);
        if (members.contains(id) && !members[id].is_gone()) put(members[id].as_node(), sequence_);
    }
    if (chunk == 0 && slot >= members.slots()) repair_.reset();
}

// Returns the names in a chunk of the list that are no longer members.
std::vector<std::string> MemberView::departed(const core::MemberTable& members, std::size_t chunk) const {
    std::vector<std::string> names;
    for (std::size_t i = 0; i < tree_->chunk_size(chunk); ++i) {
        const std::string_view name = tree_->at(chunk, i).name();
        const auto id = members.find(name);
        if (!id || members[*id].is_gone()) names.emplace_back(name);
    }
    return names;
}

// Our own record is stored here because no event reports a new incarnation of our own, and because
// we must be listed before the application receives the event of our own join.
void MemberView::refresh_local(const core::Member& self) {
    if (local_ && local_->incarnation == self.incarnation && local_->state == self.state) return;
    std::optional fresh = self.as_node();
    if (self.state == NodeState::alive) put(self.as_node(), sequence_);
    const std::lock_guard lock(mutex_);
    local_.swap(fresh);
}

Members MemberView::members() const {
    const std::lock_guard lock(mutex_);
    is_shared_ = true;
    return {tree_, sequence_};
}

std::size_t MemberView::member_count() const {
    const std::lock_guard lock(mutex_);
    return tree_->size();
}

std::optional<core::CompactNode> MemberView::find(std::string_view name) const {
    const std::lock_guard lock(mutex_);
    const auto* entry = tree_->find(name);
    return entry == nullptr ? std::nullopt : std::optional(*entry);
}

Node MemberView::local_node() const {
    std::optional<core::CompactNode> local;
    {
        const std::lock_guard lock(mutex_);
        local = local_;
    }
    return local ? local->to_node() : Node();
}

bool MemberView::has_left() const {
    const std::lock_guard lock(mutex_);
    return local_ && local_->state == NodeState::left;
}

Stats MemberView::stats(TimePoint now, DropCounters drops) const {
    Stats stats;
    {
        const std::lock_guard lock(mutex_);
        stats = stats_;
        drops.add(drops_);
        // A step may have queued the oldest broadcast after the caller read the clock, so the age
        // is kept from going negative.
        stats.oldest_broadcast_age = now - std::min(now, oldest_broadcast_.value_or(now));
        stats.top_accusers = accusers_;
        stats.suspect = tree_->suspects();
        stats.unreachable = tree_->unreachable();
        stats.alive = tree_->size() - stats.suspect;
        stats.events = sequence_;
    }
    std::sort(stats.top_accusers.begin(), stats.top_accusers.end(), [](const auto& a, const auto& b) {
        return a.count != b.count ? a.count > b.count : a.name < b.name;
    });
    for (std::size_t i = 0; i < DropCounters::reasons; ++i) {
        const auto reason = static_cast<Errc>(i);
        if (drops[reason] > 0) stats.drops.push_back({std::string(errc_name(reason)), drops[reason]});
    }
    return stats;
}

}  // namespace memberlist::api
