// RunningSerf: the shell around Serf's core. Connects it to a Memberlist, a file and the
// application.
//
// The core is guarded by a lock, because any thread may ask for an event, a query or a view. What
// the core wants done is done without the lock, on the node's thread, in order.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>

#include "base/log_limit.hpp"
#include "base/metrics.hpp"
#include "base/own_name.hpp"
#include "memberlist/delegate.hpp"
#include "serf/core/core.hpp"
#include "serf/previous_members.hpp"
#include "serf/re2_matcher.hpp"
#include "serf/serf.hpp"
#include "serf/snapshot_writer.hpp"

namespace memberlist::serf {

class RunningSerf final : public Delegate,
                          public PingDelegate,
                          public std::enable_shared_from_this<RunningSerf> {
public:
    using ReplyHandler = std::function<void(QueryId, const QueryReply&)>;

    // `config` is valid.
    static Result<std::shared_ptr<RunningSerf>> create(Config config, const Serf::Creator& creator);

    // --- for Serf, on any thread ---
    // Around each join, after which we announce ourselves. `replays`: earlier events that the seeds
    // report are delivered, not ignored.
    void begin_join(bool replays);
    void end_join(bool has_joined, bool replays);
    OpId start_join(std::vector<std::string> seeds, Duration timeout, bool replays,
                    Completion<JoinSummary> done);
    void start_leave(Completion<> done);
    void start_force_leave(const std::string& name, bool prune, Completion<> done);
    void start_set_tags(Tags tags, Completion<> done);
    Result<StartedQuery> start_query(std::string_view name, BytesView payload, const QueryOptions& options,
                                     ReplyHandler on_reply);
    // Reports the events that still wait, and stops the node.
    void shutdown();
    // The node has stopped: nothing will call a completion any more.
    bool is_over() const {
        const std::lock_guard lock(mutex_);
        return is_over_;
    }
    // Calls `use` with the core and the time, and sees to what follows from that.
    template <class Use>
    auto with_core(const Use& use) {
        std::unique_lock lock(mutex_);
        if constexpr (std::is_void_v<decltype(use(core_, now()))>) {
            use(core_, now());
            lock.unlock();
            schedule();
        } else {
            auto result = use(core_, now());
            lock.unlock();
            schedule();
            return result;
        }
    }
    // The same, to look only.
    template <class Look>
    auto look(const Look& look) const {
        const std::lock_guard lock(mutex_);
        return look(core_);
    }
    Memberlist& node() { return *node_; }

private:
    RunningSerf(const Config& config, OpenSnapshot& snapshot);
    static ::memberlist::Config node_config(Config config, const std::shared_ptr<RunningSerf>& serf);

    // --- for memberlist, on the node's thread ---
    Bytes node_meta(std::size_t limit) override;
    std::vector<Bytes> broadcasts(std::size_t overhead, std::size_t limit) override;
    Bytes local_state(bool join) override;
    void merge_remote_state(BytesView state, bool join) override;
    Bytes ack_payload() override;
    void on_ping_complete(const Node& peer, Duration round_trip, BytesView payload) override;
    void handle(const ::memberlist::Event& event);

    TimePoint now() const { return node_ ? node_->now() : TimePoint(); }  // with the lock
    void attach(const Memberlist& node);
    void schedule();
    void on_timer(OpId timer, std::error_code error);
    void perform_outputs();
    void perform(Output& output);
    void deliver(const Event& event);
    void save_keys(const SaveKeys& change);
    void deliver(const DeliverReply& reply);
    void on_intent_sent(const IntentSent& intent);
    void add_to_snapshot(const std::string& lines);
    void schedule_snapshot();
    std::string next_snapshot_part(std::string& last);
    void reconnect(const Reconnect& member, std::function<void()> done);
    void ask_claimant(const Member& claimant);
    void end_dispute(const Member& claimant, const JoinSummary& answer);
    // If the seeds find us before we find them, we never join them. So once somebody is here, this
    // ends soon, unless the seeds are missing.
    bool is_joining_seeds(TimePoint now) const {
        constexpr Duration first_joins = std::chrono::seconds(10);
        return awaits_seeds_ &&
               (!company_since_ || now - *company_since_ < first_joins || !missing_seeds_.empty());
    }
    void note_company(TimePoint now, const SocketAddress& member);
    void note_missing_seeds(const JoinSummary& summary);
    // Whether a join in progress skips old events. Joins of the application say so themselves.
    bool ignores_old_events(TimePoint now) const {
        return joins_ > 0 || (replaying_joins_ == 0 && !replays_events_ && is_joining_seeds(now));
    }
    // How to join a member of which we know name and address.
    std::string seed_of(const std::string& name, const std::string& address) const;
    void join_previous_after(Duration pause);
    void join_previous();
    template <class Send>
    void await_intent(const Send& send, Completion<> done);
    void leave_memberlist(Completion<> done);
    void release();
    static std::unique_ptr<Serf> make_handle(const std::shared_ptr<RunningSerf>& serf);

    const std::string name_;
    const bool has_seeds_;
    const bool replays_events_;  // when the seeds are joined
    const bool rejoins_after_leave_;
    const bool requires_node_names_;
    const Duration probe_interval_;
    const Duration broadcast_timeout_;
    const Duration leave_propagate_delay_;
    const Logger log_;
    const std::shared_ptr<Keyring> keyring_;
    std::optional<Memberlist> owner_;  // keeps the node running, which an event's handle does not

    Re2Matcher matcher_;        // used by the core
    mutable std::mutex mutex_;  // guards the members below
    Core core_;
    OwnName own_name_;
    std::optional<Memberlist> node_;  // absent only within create()
    OpId timer_{};                    // not set if `due_` is absent
    std::optional<TimePoint> due_;
    std::map<LamportTime, Completion<>> intents_;
    std::map<QueryId, std::shared_ptr<ReplyHandler>> replies_;
    unsigned joins_ = 0;                      // joins by the application, without replay
    unsigned replaying_joins_ = 0;            // joins by the application, with replay
    bool awaits_seeds_;                       // none of the seeds has been joined yet
    std::optional<TimePoint> company_since_;  // or since one of the missing seeds came
    std::set<SocketAddress> missing_seeds_;   // where the last attempt to join them found nobody
    bool skips_own_join_ = true;              // attach() has reported it

    // The application's functions, with the handle for them. Null when the node has stopped.
    struct Callbacks {
        NodeCallback<Event, Serf> on_event;
        std::function<Result<void>(const std::vector<Bytes>& keys)> save_keys;
        std::unique_ptr<Serf> handle;
    };
    std::shared_ptr<Callbacks> callbacks_;
    bool is_over_ = false;

    // On the node's thread only.
    const Metrics metrics_;  // the node keeps the sink until it stops
    Bytes state_;            // the last large one that we sent, and when we encoded it
    TimePoint state_time_{};
    LimitedLog peer_log_{log_};  // for what peers can cause
    SnapshotWriter snapshot_;
    bool has_snapshot_timer_ = false;
    PreviousMembers previous_;
};

}  // namespace memberlist::serf
