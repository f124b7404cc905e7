// JoinOperations: the joins under way. A join makes one attempt per address of its seeds, several
// at a time, and succeeds if one of them does. JoinKind says which addresses are left out.
//
// Addresses are tried as they become known: a literal at once, a host name's when they have been
// looked up. A join is complete when every seed is settled (resolved or failed) and every address
// was tried. It owns no streams: to end a join early, also cancel its streams.
//
// Go: memberlist.go Join, which resolves and tries one after the other, without a limit. Not
// thread-safe.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "base/logger.hpp"
#include "base/repeat_filter.hpp"
#include "core/state/member_table.hpp"
#include "endpoint/actions.hpp"
#include "endpoint/endpoint_config.hpp"
#include "endpoint/join/join_attempt.hpp"
#include "endpoint/join/join_failure.hpp"
#include "endpoint/join/ready_rule.hpp"

namespace memberlist::endpoint {

enum class JoinKind : std::uint8_t {
    /// The application asked for it. Tries every address and ends with a Finish.
    requested,
    /// In the background, because no node has accepted us. Starts no further attempt once one has
    /// succeeded. Begins with the addresses that earlier such joins had no time or room for. Ends
    /// with the event SeedsTried.
    alone,
    /// In the background, although we know other members. Tries addresses that belong to no member,
    /// one after the other, until one leads to a node that lists us. Ends with the event SeedsTried
    /// if that node did not list us before (Config::seed_rejoin_interval).
    seed_rejoin,
};

struct JoinPlan {
    JoinKind kind = JoinKind::requested;
    OpId operation{};        ///< For `requested`: whose end to report.
    bool had_peers = false;  ///< For `requested`: whether we already were in a cluster.
    std::optional<TimePoint> deadline{};
    std::uint64_t turn = 0;  ///< For `seed_rejoin`: selects the address to try; vary it.
    /// After each address that was joined, it gets the summary that a timeout would give now.
    std::function<void(JoinSummary)> on_progress{};
    /// For `alone`: the join begins within Config::founding_delay, so it founds no cluster.
    bool delays_founding = false;
    /// For `alone`: the seeds may be starting or stopping together with this node.
    bool expects_closed_ports = false;
};

class JoinOperations {
public:
    // `limits` and `log` outlive this object.
    JoinOperations(const StreamLimits& limits, const Logger& log) : limits_(limits), log_(log) {}

    // The caller then settles every seed by its index, with on_resolved() or on_unresolved().
    JoinId start(const JoinPlan& plan, const std::vector<std::string>& seeds);
    // Takes at most `seed_addresses_max` addresses and reports the rest as a failure. Unknown joins
    // and settled seeds are ignored.
    void on_resolved(JoinId id, std::size_t seed, const std::string& name,
                     const std::vector<SocketAddress>& addresses);
    void on_unresolved(JoinId id, std::size_t seed, Error error);

    // For `seed_rejoin`: skips the addresses of live members, once all seeds are resolved. Takes
    // one pass over the members, however many addresses there are.
    void skip_members(const core::MemberTable& members, core::MemberId self);
    // The next exchange to make, if a join may make another one now.
    std::optional<JoinAttempt> next_attempt();
    // The stream of this attempt is open.
    void on_connected(const JoinAttempt& attempt);

    // We have looked instead of joining. If `permission` allows it, the attempt goes on.
    void on_look(const JoinAttempt& attempt, const Result<void>& permission, bool lists_us);
    // Our side has merged the reply. nullopt: the attempt is over. Otherwise it goes on with the
    // attempt returned: pass that to ask_again() when the peer has merged, too.
    std::optional<JoinAttempt> on_reply(const JoinAttempt& attempt, const JoinReply& reply,
                                        std::uint32_t incarnation);
    void ask_again(const JoinAttempt& attempt);
    // The same later, when resume_paused() is called at or after `time`.
    void ask_again_at(TimePoint time, const JoinAttempt& attempt) { paused_.emplace(time, attempt); }
    void resume_paused(TimePoint now);
    // Ends the pause of the attempts at that address (core::JoinEcho).
    void on_echo(const SocketAddress& seed, bool lists_us);
    // The peer lists us.
    void on_joined(const JoinAttempt& attempt);
    // `error` is for the log, `shown` for the user.
    void on_failure(const JoinAttempt& attempt, const Error& error, Error shown);
    void on_failure(const JoinAttempt& attempt, const Error& error) { on_failure(attempt, error, error); }

    // Fails what is still open with `timed_out` in every join whose deadline has passed. An
    // address that only awaits gossip counts as joined. These joins are then complete.
    std::vector<JoinId> expire(TimePoint now);
    std::optional<TimePoint> next_deadline() const;

    // Ends the joins that are complete, with one Finish per operation.
    enum class Until : std::uint8_t { first_success, last };
    void finish_complete(Actions& out, Until until = Until::last);
    // Ends one join, or all, now.
    void cancel(JoinId id, const Error& error, Actions& out);
    void cancel_all(const Error& error, Actions& out);

    std::optional<JoinId> find(OpId operation) const;
    // The joins that the application did not ask for.
    std::vector<JoinId> in_background() const;
    bool empty() const { return joins_.empty(); }
    // Whether a node has refused us, and none has accepted us since. We may know the members
    // nevertheless: a node that refuses us tells us of them first. A join that the application
    // requested does not count if we had company before it.
    bool is_refused() const { return is_refused_; }
    SeedStatus seed_status() const;
    // Whether any join has dialed a seed, or has ended without one to dial.
    bool has_dialed() const;
    // Of the last `alone` join. The refusals of the current one count as soon as they are more.
    SeedRejections rejections() const;
    // Of the joins in the background.
    OpenSeed open_seed(const core::MemberTable& members) const;
    // Whether the last join was a seed_rejoin that reached a node that listed us anyway, or
    // a stranger.
    bool was_rejoin_futile() const { return was_rejoin_futile_; }
    // Called when a seed has led to a member, or to a node that lists us.
    using OnProven = std::function<void(const std::string& seed, JoinKind kind)>;
    void set_on_proven(OnProven on_proven) { on_proven_ = std::move(on_proven); }

private:
    struct Target {
        JoinProgress progress = JoinProgress::waiting;
        bool is_joined = false;
        bool is_member = false;      // see skip_members()
        bool awaits_gossip = false;  // see JoinAttempt::inconclusive_checks
        std::uint8_t returns = 0;    // how often it has led back to us
        std::optional<Error> error;
        bool is_open() const { return !is_joined && !error; }
        bool is_ours() const { return error && error->code == Errc::own_address; }
        void note(JoinProgress now) { progress = std::max(progress, now); }
    };
    struct SeedState {
        std::string text;
        std::vector<SocketAddress> addresses;
        std::optional<Error> error;  // of the seed as a whole
        bool is_settled = false;     // resolved or failed
    };
    struct Join {
        JoinPlan plan;
        std::vector<SeedState> seeds;
        std::map<SocketAddress, Target> targets;
        std::deque<JoinAttempt> waiting;
        std::size_t unsettled = 0;  // seeds
        std::size_t running = 0;    // attempts, including those that wait for the peer to merge
        bool has_skipped_members = false;
        bool has_passed_look = false;
        bool left_lookups = false;  // the join ends while names are still being looked up
        bool is_complete() const { return unsettled == 0 && waiting.empty() && running == 0; }
    };

    Join* find(JoinId id);
    static bool lists_us_anyway(const Join& join, const JoinAttempt& attempt);
    void note_proven(const Join& join, const SocketAddress& address) const;
    JoinId last_failure(const Join& join, const SocketAddress& address) const;
    void note_failures(JoinId id, const Join& join);
    bool may_lead_elsewhere(Join& join, const SocketAddress& address) const;
    bool makes_us_founder(const Join& join) const;
    static SeedRejections rejections_of(const Join& join);
    void enqueue(Join& join, JoinAttempt attempt) const;
    SeedState* settle(JoinId id, std::size_t seed);
    static void fail_open(Join& join, const Error& error);
    static JoinSummary summary_of(const Join& join);
    static void report_progress(const Join& join);
    std::size_t parallel_max(const Join& join) const;
    void report(JoinId id, Join& join, std::optional<Error> error, Actions& out);
    void report_background(const Join& join, JoinSummary summary, Error error, Actions& out);
    void log_failure(const Error& error, bool is_expected);

    const StreamLimits& limits_;
    const Logger& log_;
    OnProven on_proven_;
    RepeatFilter failures_logged_{120};  // once an hour: a node that is alone tries twice a minute
    std::map<JoinId, Join> joins_;
    std::multimap<TimePoint, JoinAttempt> paused_;
    std::map<SocketAddress, JoinId> failed_in_;  // the last `alone` join that dialed it in vain
    std::uint64_t last_id_ = 0;
    JoinId last_delayed_{};                         // the last join with `delays_founding`
    SeedStatus seed_status_ = SeedStatus::untried;  // of the joins that are over; never `doubted`
    SeedRejections rejections_;                     // of the last `alone` join
    bool is_refused_ = false;
    bool was_rejoin_futile_ = false;
};

}  // namespace memberlist::endpoint
