// MemberView: the node's state as the application reads it, from any thread.
//
// The member list is the sum of the events reported so far. Each event is applied just before the
// application receives it, so the list and the events always agree. A reader takes a pointer to a
// whole MemberTree; the next change then copies the parts that it modifies. The lock is held to
// copy a pointer, apply one change or copy the counters, so its duration does not depend on the
// number of members. The descriptions of members are shared with the node's own table.
//
// If there is no memory for a change, the list is repaired from the node's own table, a small part
// after each of the next steps.
//
// apply() and publish() run on the engine's thread; all other functions may be called from any
// thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/view/member_tree.hpp"
#include "base/fork.hpp"
#include "base/function_ref.hpp"
#include "core/state/node_context.hpp"
#include "memberlist/event.hpp"
#include "memberlist/members.hpp"
#include "memberlist/stats.hpp"

namespace memberlist::api {

class MemberView {
public:
    // Applies an event to the member list. `members` is the node's own table, which may be ahead of
    // the event.
    void apply(const EventRecord& record, const core::MemberTable& members);
    // Records the number of an event that changes no member.
    void count(std::uint64_t sequence);
    // Called after each step of the node. Publishes our own member record and the counters.
    // `over_limit` is the total of the drops that `state` does not count (see net::EngineListener).
    void publish(const core::NodeContext& state, std::uint64_t over_limit);
    // Called after each step. Copies the incarnations that have risen into the list, and calls
    // `on_risen` with the name of each such member.
    void follow_incarnations(const core::NodeContext& state, FunctionRef<void(std::string_view)> on_risen);

    Members members() const;
    // Unlike members(), the next two do not share the tree, so later changes copy nothing.
    std::size_t member_count() const;
    std::optional<core::CompactNode> find(std::string_view name) const;
    Node local_node() const;
    bool has_left() const;
    // The node's statistics. `drops` are further drops to include, which the core has not counted.
    Stats stats(TimePoint now, DropCounters drops = {}) const;

private:
    // Each applies a change and its event number under one lock, so a reader sees both or neither.
    void put(core::CompactNode node, std::uint64_t sequence);
    void remove(std::string_view name, std::uint64_t sequence);
    void change(std::uint64_t sequence, FunctionRef<void(MemberTree& tree, std::uint64_t edition)> edit);
    void refresh_local(const core::Member& self);
    void copy_counters(const core::NodeContext& state, std::uint64_t over_limit);
    void repair(const core::MemberTable& members);
    std::vector<std::string> departed(const core::MemberTable& members, std::size_t chunk) const;

    mutable Mutex mutex_;  // guards the members below, which only the engine's thread changes
    std::shared_ptr<MemberTree> tree_ = std::make_shared<MemberTree>();
    // The copy-on-write version of `tree_` that no reader holds, and that may thus be changed in
    // place.
    std::uint64_t edition_ = 1;
    mutable bool is_shared_ = false;  // a reader may hold `tree_`
    std::uint64_t sequence_ = 0;      // number of the last event
    std::optional<core::CompactNode> local_;
    Stats stats_;  // The counters. stats() adds the lists, and the member counts from `tree_`.
    DropCounters drops_;
    std::optional<TimePoint> oldest_broadcast_;
    std::vector<AccuserCount> accusers_;  // copied only when changed
    std::uint64_t accusations_ = 0;       // total() of the accusations in `accusers_`

    // The progress of repair(); for the engine's thread only.
    struct Repair {
        std::size_t chunks_done = 0;  // chunks of `tree_` searched for members that are gone
        // slots of the node's table whose members have been put in `tree_`
        std::size_t slots_done = 0;
    };
    std::optional<Repair> repair_;  // set while a change may be missing in `tree_`

    // The progress of follow_incarnations(); for the engine's thread only.
    std::uint64_t renewals_seen_ = 0;
    std::size_t slots_to_sweep_ = 0;
    std::size_t swept_slot_ = 0;
};

}  // namespace memberlist::api
