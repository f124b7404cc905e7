// Syncs: runs the syncs of one replicated table, which bring our copy up to date with the other
// members, and tracks whether the table is caught up.
//
// The table runs a sync of its own until it is caught up, so it catches up whether or not the
// application asks for a sync. Not thread-safe.
//
// A sync asks the members which versions they have, and fetches what we lack. Its stages are:
//   AwaitingJoin -> Poll     when the node is ready, that is, has joined its seeds
//   Poll -> Pulling          when enough members have answered; see need_of()
//   Pulling -> done          when the versions in their answers have arrived
//   Poll, Pulling -> Resting when the answers turn out not to suffice; a new Poll follows
//
// What always holds:
// - Until the node is ready, each sync is AwaitingJoin, and the table is not caught up.
// - The logical time in a Poll or in Pulling lies after the node became ready, and not in the
//   future.
// - A sync that is AwaitingJoin has never been restarted, and one that is Resting has.
// - The table's own sync has no deadline, so only a sync that is done makes the table caught up.
#pragma once

#include "tables/partners.hpp"
#include "tables/pulls.hpp"

namespace memberlist::tables {

class Syncs {
public:
    // All arguments outlive this object.
    Syncs(Context& context, const Partners& partners, const Pulls& pulls, Replicas& replicas)
        : context_(context), partners_(partners), pulls_(pulls), replicas_(replicas) {}

    // Begins a sync for the application. Outputs::ended_syncs reports its end.
    void begin(TimePoint now, OpId id, Duration timeout);
    // Returns false if there is no such sync.
    bool cancel(OpId id) { return syncs_.erase(id) > 0; }
    // Ends the application's syncs with the error `why`. The table's own sync goes on.
    void fail_all(const Error& why);

    void on_node_ready() {
        if (!ready_since_) ready_since_ = context_.logical_time;
    }
    bool was_node_ready_at(LogicalTime request) const { return ready_since_ && request > *ready_since_; }
    void on_joined();
    // Call it when a request for a map has not brought a version that a sync may be waiting for.
    void on_pull_failed(TimePoint now);
    // Call it when a member's answer has named a version of a map that we are not going to fetch.
    // `named` is the logical time of that answer.
    void on_answer_unused(TimePoint now, LogicalTime named);
    // An answer has this section of a writer that is not in our member list.
    void on_unlisted_writer(TimePoint now, const Section& section);

    void advance(TimePoint now);
    TimePoint next_deadline(TimePoint now) const;

    std::vector<Poll> polls() const;
    bool is_node_ready() const { return ready_since_.has_value(); }
    bool is_caught_up() const { return !syncs_.contains(the_table); }
    // Describes what keeps the table from catching up, if the delay has lasted too long to be
    // chance.
    std::optional<std::string> lasting_obstacle(TimePoint now) const;

private:
    // The node has no member list yet, so nobody's silence or absence means anything.
    struct AwaitingJoin {};
    // The members have said which versions they have. We fetch the versions whose absence we had
    // noticed by the time `up_to`.
    struct Pulling {
        LogicalTime up_to = 0;
    };
    // The pause before the members are polled again, so that a lasting fault causes no flood of
    // requests.
    struct Resting {
        TimePoint until;
    };
    struct Sync {
        std::variant<AwaitingJoin, Poll, Pulling, Resting> stage = AwaitingJoin{};
        std::optional<TimePoint> deadline{};
        TimePoint first_poll{};
        std::size_t restarts = 0;
    };
    using Caller = std::optional<OpId>;
    static constexpr Caller the_table = std::nullopt;

    void assert_invariants() const;
    // Returns whether the sync is done.
    bool advance(TimePoint now, Sync& sync);
    void restart(TimePoint now, Sync& sync) const;
    std::vector<std::string> awaited_suspects(const Poll& poll) const;
    Error result() const;
    std::string obstacle(TimePoint now, const Sync& sync) const;

    Context& context_;
    const Partners& partners_;
    const Pulls& pulls_;
    Replicas& replicas_;
    std::map<Caller, Sync> syncs_{{the_table, Sync{}}};
    std::optional<LogicalTime> ready_since_;
    bool has_met_a_member_ = false;
};

}  // namespace memberlist::tables
