// Joins: the node's running joins, by their ids. It passes each report of a lookup, a stream or a
// timer to the AddressJoin that it concerns, keeps SeedPolicy informed, and tells the application
// how each join has ended. Reports about a join that is over are ignored.
//
// It owns no streams, so whoever ends a join early also cancels its streams. Not thread-safe.
#pragma once

#include "base/repeat_filter.hpp"
#include "endpoint/actions.hpp"
#include "endpoint/join/seed_policy.hpp"

namespace memberlist::endpoint {

// One exchange with one address, which gets a stream of its own.
struct JoinAttempt {
    JoinId join{};
    SocketAddress to;
    std::string name;  ///< The name of the node there, if the seed has one.
    AddressJoin::State exchange = AddressJoin::State::pushing;
};

class Joins {
public:
    // All three outlive this object.
    Joins(const StreamLimits& limits, SeedPolicy& policy, const Logger& log)
        : limits_(limits), policy_(policy), log_(log) {}

    using Lookup = Result<std::vector<SocketAddress>>;

    // The caller then calls on_resolved() for every seed of the plan.
    JoinId start(const JoinPlan& plan);
    // `lookup` has the addresses of the seed with that index, or the reason why there are none.
    // `name`: the name of the node, if the seed has one.
    void on_resolved(JoinId id, std::size_t seed, const std::string& name, const Lookup& lookup);
    // Returns the next exchange that the caller has to begin, if a join may make another one now.
    std::optional<JoinAttempt> next_attempt(const core::MemberTable& members, core::MemberId self);

    // Calls `input` with the AddressJoin of the attempt, and acts on its new state. If the address
    // fails, the log names `cause`, or else the address's own error.
    void report(const JoinAttempt& attempt, const AddressJoin::Input& input, const Error* cause = nullptr);
    // The node at `seed` has acked our ping, which ends the pauses at that address.
    void on_echo(const SocketAddress& seed, bool lists_us);

    // Ends the pauses that are over, and completes the joins whose deadline has passed. Returns the
    // ids of these joins.
    std::vector<JoinId> on_deadline(TimePoint now);
    std::optional<TimePoint> next_deadline() const;

    // Reports and forgets the complete joins, in the order in which they began.
    void finish_complete(Actions& out);
    // Ends one join, or all, now.
    void cancel(JoinId id, const Error& error, Actions& out);
    void cancel_all(const Error& error, Actions& out);

    // Returns the join of that operation, or without an operation the join in the background.
    std::optional<JoinId> find(std::optional<OpId> operation) const;
    bool empty() const { return joins_.empty(); }
    bool has_dialed() const { return has_dialed_; }
    // SeedPolicy::ready_facts(), together with what the running joins have shown so far.
    ReadyFacts ready_facts(const core::MemberTable& members) const;

private:
    struct Entry {
        JoinPlan plan;
        RunningJoin join;
    };

    void finish(JoinId id, std::optional<Error> error, Actions& out);
    void log_failure(const JoinPlan& plan, const JoinSummary& summary, const Error& error);

    const StreamLimits& limits_;
    SeedPolicy& policy_;
    const Logger& log_;
    // Lets the same failure into the log once an hour: a node that is alone tries twice a minute.
    RepeatFilter failures_logged_{120};
    std::map<JoinId, Entry> joins_;
    // The pausing addresses, by the end of the pause.
    std::multimap<TimePoint, JoinAttempt> paused_;
    std::uint64_t last_id_ = 0;
    bool has_dialed_ = false;
};

}  // namespace memberlist::endpoint
