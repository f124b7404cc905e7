// The part of RunningSerf that carries out the application's calls.
#include <tuple>
#include <utility>

#include "base/plain_text.hpp"
#include "serf/running_serf.hpp"

namespace memberlist::serf {

// --- joining -------------------------------------------------------------------------------------

JoinHooks RunningSerf::join_hooks(Replay replay) {
    const auto before = [self = shared_from_this(), replay]() -> Result<void> {
        const std::lock_guard lock(self->mutex_);
        if (self->core_.has_begun_to_leave())
            return Error{Errc::shutting_down, "this node is leaving or has left; create a new one to return"};
        if (replay == Replay::all && self->replay_.has_skipped_unasked()) self->core_.reopen_past_events();
        self->replay_.begin_join(replay);
        return {};
    };
    const auto after = [self = shared_from_this(), replay](const JoinSummary& summary) {
        self->with_core([&](Core& core, TimePoint now) {
            self->replay_.end_join(replay, summary.joined > 0);
            if (summary.joined == 0) return;
            core.announce_ourselves(now);
            core.on_contact(now, Contact::made);
        });
    };
    return {before, after};
}

// --- leaving -------------------------------------------------------------------------------------

// If another node has our name, the leave is silent.
OpId RunningSerf::start_leave(Duration timeout, Completion<> done, OpId id) {
    const auto start = [self = shared_from_this()](OpId operation) {
        return self->with_core([&](Core& core, TimePoint now) -> Result<void> {
            if (self->pending_.is_closed()) return Errc::shutting_down;
            self->pending_.own_leaves().push_back(operation);
            core.leave(now, self->own_name_.belongs_to_another(now, self->probe_interval_));
            return {};
        });
    };
    return open_operation(*node_, id, timeout, start, std::move(done));
}

void RunningSerf::end_leave(const LeaveOver& leave) {
    Error outcome = Errc::ok;
    if (leave.unsent_events > 0)
        outcome = {Errc::timed_out,
                   "the node has left, but has given up " + counted(leave.unsent_events, "user event")};
    for (const OpId operation : look([this](const Core&) { return pending_.own_leaves(); }))
        finish_operation(*node_, operation, outcome);
    look([this](const Core&) { pending_.own_leaves().clear(); });
    ask_waiting_queries();
}

OpId RunningSerf::start_remove_failed_node(std::string name, bool prune, Completion<> done, OpId id) {
    auto start = [self = shared_from_this(), name = std::move(name), prune](OpId operation) {
        return self->with_core([&](Core& core, TimePoint now) -> Result<void> {
            if (self->pending_.is_closed()) return Errc::shutting_down;
            self->pending_.add(core.force_leave(now, name, prune), operation);
            return {};
        });
    };
    return open_operation(*node_, id, no_timeout, std::move(start), std::move(done));
}

void RunningSerf::on_intent_sent(const IntentSent& intent) {
    const OpId removal = with_core([&](Core& core, TimePoint now) {
        core.on_intent_sent(now, intent.intent);
        return pending_.take(intent.intent);
    });
    finish_operation(*node_, removal, intent.is_complete ? Errc::ok : Errc::timed_out);
}

// --- queries -------------------------------------------------------------------------------------

// The application can see that the node is ready before we are told. Needs the lock.
void RunningSerf::note_if_ready(TimePoint now) {
    if (config().has_seeds && node_->is_ready()) core_.on_contact(now, Contact::made);
}

bool RunningSerf::misses_its_cluster() {
    return with_core([this](Core& core, TimePoint now) {
        note_if_ready(now);
        return core.misses_its_cluster();
    });
}

Result<StartedQuery> RunningSerf::start_query(std::string_view name, BytesView payload,
                                              const QueryOptions& options, ReplyHandler on_reply) {
    if (auto here = check_process(*node_); !here) return here.error();
    return with_core([&](Core& core, TimePoint now) -> Result<StartedQuery> {
        if (pending_.is_closed()) return Errc::shutting_down;
        note_if_ready(now);
        // Without seeds, the application has no way to wait until this would succeed.
        if (core.is_seeking() && config().has_seeds) return Errc::not_ready;
        auto query = core.ask(now, name, payload, options);
        if (query) pending_.add(query->id, std::move(on_reply));
        return query;
    });
}

void RunningSerf::cancel_query(QueryId query) {
    with_core([&](Core& core, TimePoint) { core.cancel(query); });
}

Result<void> RunningSerf::ask_after_seeds(OpId operation, PendingCalls::Unasked ask) {
    std::unique_lock lock(mutex_);
    if (pending_.is_closed()) return Errc::shutting_down;
    if (!core_.is_seeking()) {
        lock.unlock();
        ask();
        return {};
    }
    if (pending_.unasked_count() >= CoreLimits::open_queries)
        return Error{Errc::limit_exceeded,
                     std::to_string(CoreLimits::open_queries) + " queries wait for the seeds"};
    pending_.add_unasked(operation, std::move(ask));
    return {};
}

void RunningSerf::forget_unasked(OpId operation) {
    // The result is destroyed without the lock.
    std::ignore = with_core([&](Core&, TimePoint) { return pending_.take_unasked(operation); });
}

// Deferred, because a node that is its own only seed reports that failure before it is ready.
void RunningSerf::ask_waiting_queries() {
    node_->defer([self = shared_from_this()](std::error_code stopped) {
        const auto take_next = [&](Core&, TimePoint now) {
            self->note_if_ready(now);
            return self->pending_.take_first_unasked();
        };
        if (stopped) return;
        while (const auto ask = self->with_core(take_next)) ask();
    });
}

Duration RunningSerf::longest_query(const QueryOptions& options) const {
    return look([&](const Core& core) {
        return core.query_timeout(options) + (core.is_seeking() ? longest_seed_join_ : Duration::zero());
    });
}

}  // namespace memberlist::serf
