// Reconnector: finds lost members again. It heals partitions, which Go's memberlist does not, and
// does for Serf what serf.go reconnect and handleRejoin do.
//
// An attempt has two push/pulls, both everyday traffic to a Go peer. The first lists nobody, and
// fetches the table at the member's address. If decide_join() allows it, the second is a join,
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
// A seed's address gets the same decision and stages once it may have been reused. Its push/pulls
// belong to the join that wants it, which has to prove its success and report to the application.
//
// src/core/README.md has the remaining rules. Not thread-safe.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "core/state/node_context.hpp"
#include "core/sync/cluster_check.hpp"
#include "core/sync/seed_addresses.hpp"

namespace memberlist::core {

// What a node must have in common with us, or we could not have read its answer.
struct Credentials {
    bool key = false;
    bool label = false;
};

class Reconnector {
public:
    explicit Reconnector(NodeContext& context) : context_(context) {}

    void attach(TimePoint now, const LayerConfig& config);
    // Asked for each decision, because a keyring can get its first key at any time.
    void set_credentials(std::function<Credentials()> credentials) { credentials_ = std::move(credentials); }
    Duration interval() const { return interval_; }

    // Once per interval().
    void on_tick(TimePoint now, Effects& out);
    // Begins the next attempt that needs no turn, if one is due.
    void on_urgent_due(TimePoint now, Effects& out);
    // The first push/pull of an attempt has ended.
    void on_checked(TimePoint now, const StartPushPull& check, ClusterMatch verdict, Effects& out);
    // The second one has ended, in whatever way.
    void on_join_over();
    // We were alone, and have joined a seed by ourselves. If its cluster may be another one, we
    // forget the members that we had, or we would lead them into it.
    void on_joined_alone();

    // --- for the background joins of seeds ---
    SeedAddresses& seeds() { return seeds_; }
    bool needs_look(const SocketAddress& seed) const;
    // Returns whether the join may go on. Error: `refused_by_policy`.
    Result<void> on_seed_checked(TimePoint now, const SocketAddress& address, const Findings& found);
    void on_seed_silent(const SocketAddress& address) { seeds_.at(address).attempt.on_look_over(); }
    // When a seed has settled, and is worth another look.
    std::optional<TimePoint> next_seed_look() const { return next_seed_look_; }
    // Returns true once when that time has come.
    bool take_seed_look(TimePoint now);

private:
    OurSide our_side() const;
    void forget_the_long_lost(TimePoint now);
    bool is_given_up(const LostMember& lost) const;
    void take_turn(TimePoint now, Effects& out);
    bool is_urgent(const LostMember& lost) const;
    void wake_at(TimePoint time);
    bool try_member(TimePoint now, LostMember& lost, Effects& out);
    Duration pause_after(TimePoint now, const LostMember& lost);
    void join(TimePoint now, LostMember& lost, JoinDecision decision, Effects& out);
    void stay_apart(TimePoint now, LostMember& lost, ClusterMatch verdict);
    void say_why_apart(TimePoint now, const LostMember& lost, ClusterMatch verdict);
    void warn_if_nobody_answers(ClusterMatch verdict);
    bool has_untried_previous() const;

    NodeContext& context_;
    Duration interval_ = context_.config.heal_interval;
    bool has_seeds_ = false;
    bool trusts_failed_addresses_ = false;
    std::function<Credentials()> credentials_ = [] { return Credentials(); };
    std::set<std::string, std::less<>> open_checks_;  // the names of their members
    std::optional<JoinDecision> open_join_;           // what has led to the join that is under way
    SeedAddresses seeds_;
    std::optional<TimePoint> next_seed_look_;
    TimerId urgent_timer_;
    TimePoint warned_of_refusal_ = TimePoint::min();
    TimePoint advised_ = TimePoint::min();
    bool may_warn_of_rejoin_ = true;  // until somebody answers, or we have warned
};

}  // namespace memberlist::core
