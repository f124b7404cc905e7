// PartitionHealing: brings the halves of a partitioned cluster back together.
//
// Go forgets failed members after GossipToTheDeadTime, so a longer partition lasts until an
// operator or a layer above (Serf's reconnect) joins again. We remember failed members
// (LostMembers) and try to find them again:
//   1. We look who lives at the member's address (StartLook). Nobody learns about anybody by that.
//   2. If that node belongs to our cluster (ClusterCheck), we push/pull as for a join, so that
//      merge policies are asked on both sides. A node without peers may have just restarted for
//      another cluster, so it must still be alone at the next tick.
// To a Go peer both are everyday traffic, whatever its version.
//
// Only a member that has answered us is tried, at the address from which it did: it acked a ping by
// packet or stream, or its push/pull lists it at the address with which we exchanged
// (MemberTable::note_answer). Otherwise, anybody who can forge an alive and a dead message could
// make us dial any address. Verification asks new members for that answer promptly. Members that
// left are never tried. A lost member whose address now belongs to another live member is skipped,
// and forgotten if the other one has answered us.
//
// Bounds: one attempt per heal_interval, so 4 a minute by default, and one at a time. Between two
// attempts to find the same member lie heal_interval and a twentieth of the time since its loss, at
// most five minutes: 20 attempts in the first five minutes, 400 in the first day at most. If
// a stranger answers, the pause is multiplied by half the number of members, up to an hour.
//
// Where members come back at other addresses, only their seeds' names lead to them
// (endpoint::SeedJoining). Not thread-safe.
#pragma once

#include <string_view>

#include "core/state/node_context.hpp"
#include "core/sync/cluster_check.hpp"

namespace memberlist::core {

class PartitionHealing {
public:
    explicit PartitionHealing(NodeContext& context) : context_(context) {}

    void on_tick(TimePoint now, Effects& out);
    // Our look at `address`, where we expected `name`, has ended.
    void on_look(const SocketAddress& address, std::string_view name, LookVerdict verdict, Effects& out);
    // We were alone, and have joined a seed by ourselves. If its cluster may be another one, we
    // forget the members that we had, or we would lead them into it.
    void on_joined_alone();

private:
    void advise_join(const SocketAddress& address, std::string_view name);
    bool is_our_turn(TimePoint now);
    void try_one(TimePoint now, Effects& out);
    void look_at(TimePoint now, const LostMember& lost, Effects& out);
    Duration pause_after(Duration lost_for) const;
    void spare_stranger(std::string_view name);
    bool has_replacement(const LostMember& lost);

    NodeContext& context_;
    bool is_looking_ = false;
    TimePoint looked_{};                     // when the last look began
    std::optional<std::string> seen_alone_;  // by the last look
    TimePoint advised_ = TimePoint::min();
};

}  // namespace memberlist::core
