// Reconnector: finds lost members again. It heals partitions, which Go's memberlist does not, and
// does for Serf what serf.go reconnect and handleRejoin do.
//
// An attempt has two push/pulls, both everyday traffic to a Go peer. The first lists nobody, and
// fetches the table at the member's address. If that passes the ClusterCheck, the second is a join,
// so that merge policies are asked on both sides.
//
// A member that failed in this run is tried only at an address at which it has answered us.
// Otherwise, anybody who can forge an alive and a dead message could make us dial any address. The
// members of a cluster take turns, with at most one attempt each per interval.
//
// A member of the previous run is tried once without waiting for a turn, or groups that restart
// together could stay apart, and again and again while we are alone. Up to 32 of these attempts
// overlap, but only one join runs at a time, because they may lead to several clusters.
//
// src/core/README.md has the remaining rules. Not thread-safe.
#pragma once

#include <set>
#include <string>

#include "core/state/node_context.hpp"
#include "core/sync/cluster_check.hpp"

namespace memberlist::core {

class Reconnector {
public:
    explicit Reconnector(NodeContext& context) : context_(context) {}

    void attach(TimePoint now, const LayerConfig& config);
    Duration interval() const { return interval_; }

    // Once per interval().
    void on_tick(TimePoint now, Effects& out);
    // Begins the next attempt that needs no turn, if one is due.
    void on_urgent_due(TimePoint now, Effects& out);
    // The first push/pull of an attempt has ended.
    void on_checked(TimePoint now, const StartPushPull& check, LookVerdict verdict, Effects& out);
    // The second one has ended, in whatever way.
    void on_join_over();
    // We were alone, and have joined a seed by ourselves. If its cluster may be another one, we
    // forget the members that we had, or we would lead them into it.
    void on_joined_alone();

private:
    void forget_the_long_lost(TimePoint now);
    bool is_given_up(const LostMember& lost) const;
    void take_turn(TimePoint now, Effects& out);
    bool is_urgent(const LostMember& lost) const;
    void wake_at(TimePoint time);
    bool try_member(TimePoint now, LostMember& lost, Effects& out);
    Duration pause_after(TimePoint now, const LostMember& lost);
    bool may_join(const LostMember& lost, LookVerdict verdict) const;
    void stay_apart(TimePoint now, LostMember& lost, LookVerdict verdict);

    NodeContext& context_;
    Duration interval_ = context_.config.heal_interval;
    bool has_seeds_ = false;
    std::set<std::string, std::less<>> open_checks_;  // the names of their members
    bool is_joining_ = false;
    bool is_join_doubtful_ = false;
    TimerId urgent_timer_;
    TimePoint advised_ = TimePoint::min();
};

}  // namespace memberlist::core
