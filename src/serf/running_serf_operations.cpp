// The operations of a running Serf node: joins, leaves, tags and queries.
#include <algorithm>
#include <utility>

#include "serf/running_serf.hpp"

namespace memberlist::serf {

// --- joining -------------------------------------------------------------------------------------

void RunningSerf::begin_join(bool replays) {
    const std::lock_guard lock(mutex_);
    core_.begin_join();
    ++(replays ? replaying_joins_ : joins_);
}

void RunningSerf::end_join(bool has_joined, bool replays) {
    with_core([&](Core& core, TimePoint now) {
        --(replays ? replaying_joins_ : joins_);
        if (has_joined) core.announce_ourselves(now);
    });
}

OpId RunningSerf::start_join(std::vector<std::string> seeds, Duration timeout, bool replays,
                             Completion<JoinSummary> done) {
    begin_join(replays);
    return node_->start_join(std::move(seeds), timeout,
                             [self = shared_from_this(), replays, done = std::move(done)](
                                 std::error_code error, JoinSummary summary) mutable {
                                 self->end_join(summary.joined > 0, replays);
                                 done(error, std::move(summary));
                             });
}

// With the lock, like the next function.
void RunningSerf::note_company(TimePoint now, const SocketAddress& member) {
    const bool is_seed = missing_seeds_.contains(member);
    if (is_seed) missing_seeds_.clear();
    if (is_seed || !company_since_) company_since_ = now;
}

// None is missing if one of them has joined us during the attempt, or if all lead to ourselves.
void RunningSerf::note_missing_seeds(const JoinSummary& summary) {
    missing_seeds_.clear();
    for (const SeedFailure& failure : summary.failures()) {
        if (failure.address && failure.error.code != Errc::own_address)
            missing_seeds_.insert(*failure.address);
    }
    const auto& members = core_.context().members.records();
    const bool is_one_here = std::any_of(members.begin(), members.end(), [this](const auto& entry) {
        return missing_seeds_.contains(entry.second.member.address);
    });
    if (is_one_here) missing_seeds_.clear();
}

// --- leaving -------------------------------------------------------------------------------------

// First Serf's leave, then memberlist's: whoever hears only of the latter believes that we failed.
// If another node has our name, both are silent.
void RunningSerf::start_leave(Completion<> done) {
    auto leave = [self = shared_from_this(), done = std::move(done)](std::error_code error) mutable {
        if (error == Errc::shutting_down) return done(error);
        // Until the last packets have arrived, and members have passed the leave on.
        constexpr Duration arrival = std::chrono::milliseconds(500);
        self->node_->start_timer(arrival, [self, done = std::move(done)](std::error_code stopped) mutable {
            if (stopped == Errc::shutting_down) return done(stopped);
            self->leave_memberlist(std::move(done));
        });
    };
    await_intent(
        [this](Core& core, TimePoint now) {
            return core.leave(now, own_name_.belongs_to_another(now, probe_interval_));
        },
        std::move(leave));
}

void RunningSerf::leave_memberlist(Completion<> done) {
    node_->start_leave(broadcast_timeout_,
                       [self = shared_from_this(), done = std::move(done)](std::error_code error) mutable {
                           if (error == Errc::shutting_down) return done(error);
                           // Others may still ask whether we are there, until everybody has heard
                           // that we left.
                           self->node_->start_timer(self->leave_propagate_delay_, std::move(done));
                       });
}

void RunningSerf::start_force_leave(const std::string& name, bool prune, Completion<> done) {
    await_intent([&](Core& core, TimePoint now) { return core.force_leave(now, name, prune); },
                 std::move(done));
}

// Calls `done` when the intent that `send` returns has been gossiped.
template <class Send>
void RunningSerf::await_intent(const Send& send, Completion<> done) {
    const bool is_sent = with_core([&](Core& core, TimePoint now) {
        if (!is_over_) intents_[send(core, now)] = std::move(done);
        return !is_over_;
    });
    if (!is_sent) done(Errc::shutting_down);
}

void RunningSerf::on_intent_sent(const IntentSent& intent) {
    Completion<> done;
    {
        const std::lock_guard lock(mutex_);
        const auto waiting = intents_.extract(intent.intent);
        if (waiting.empty()) return;  // it was sent in time, and now its time is over
        done = std::move(waiting.mapped());
    }
    done(intent.is_complete ? Errc::ok : Errc::timed_out);
}

// --- tags and queries ----------------------------------------------------------------------------

void RunningSerf::start_set_tags(Tags tags, Completion<> done) {
    const auto set = with_core([&](Core& core, TimePoint) { return core.set_tags(std::move(tags)); });
    if (set) {
        node_->start_update_metadata(broadcast_timeout_, std::move(done));
        return;
    }
    node_->start_timer(Duration::zero(),
                       [refused = set.error().code, done = std::move(done)](std::error_code error) mutable {
                           done(error ? error : refused);
                       });
}

Result<StartedQuery> RunningSerf::start_query(std::string_view name, BytesView payload,
                                              const QueryOptions& options, ReplyHandler on_reply) {
    return with_core([&](Core& core, TimePoint now) {
        if (is_over_) return Result<StartedQuery>(Errc::shutting_down);
        auto query = core.ask(now, name, payload, options);
        if (query) replies_[query->id] = std::make_shared<ReplyHandler>(std::move(on_reply));
        return query;
    });
}

// --- the end -------------------------------------------------------------------------------------

// A timer that is canceled ends on the node's thread, and before the shutdown.
void RunningSerf::shutdown() {
    node_->cancel(
        node_->start_timer(std::chrono::hours(1), [self = shared_from_this()](std::error_code error) {
            if (error != Errc::operation_canceled) return;
            self->with_core([](Core& core, TimePoint) { core.flush_events(); });
            self->perform_outputs();
        }));
    node_->shutdown();
}

// The node has stopped. Ends what is open, and releases the application's functions, which may hold
// a Serf.
void RunningSerf::release() {
    std::map<LamportTime, Completion<>> intents;
    std::map<QueryId, std::shared_ptr<ReplyHandler>> replies;
    std::shared_ptr<Callbacks> callbacks;
    {
        const std::lock_guard lock(mutex_);
        is_over_ = true;
        intents.swap(intents_);
        replies.swap(replies_);
        callbacks.swap(callbacks_);
    }
    for (auto& [time, done] : intents) done(Errc::shutting_down);
    for (auto& [query, on_reply] : replies) (*on_reply)(query, {});
}

}  // namespace memberlist::serf
