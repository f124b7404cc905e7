#include "consul/registrar.hpp"

#include <algorithm>

#include "base/assert.hpp"

namespace memberlist::consul {

namespace {

// No event tells the registrar when the node joins, leaves or refutes its death, so it polls.
constexpr std::chrono::seconds node_look_interval{1};
// A node that is alone is polled faster for `join_time`. Its join is usually a moment away, and
// Consul shows a restarted service with its old health until we write.
constexpr std::chrono::milliseconds join_look_interval{20};
constexpr std::chrono::seconds join_time{10};
// How long a series of calls to Consul may go on after stop().
constexpr std::chrono::seconds last_pass_time{6};
// This many syncs may find our node unlisted without a warning: Consul needs a moment to list it.
constexpr std::size_t quiet_failures = 3;

}  // namespace

Registrar::Registrar(TimePoint now, std::vector<serf::ConsulService> services, Catalog::Foreign foreign)
    : catalog_(foreign), last_with_peers_(now) {
    for (serf::ConsulService& service : services) wanted_.push_back(wanted_from(now, std::move(service)));
}

void Registrar::assert_invariants() const {
    MEMBERLIST_ASSERT(synced_version_ <= tried_version_ && tried_version_ <= version_);
    MEMBERLIST_ASSERT(updated_version_ <= version_);
    MEMBERLIST_ASSERT(!pass_ || pass_->version == tried_version_);
    MEMBERLIST_ASSERT(!pass_ || !pass_->has_added || pass_->kind == SyncStep::sync);
    MEMBERLIST_ASSERT(!status_ || (has_registered_ && synced_version_ > 0));
}

// --- the application -----------------------------------------------------------------------------

Result<void> Registrar::set_health(TimePoint now, std::string_view name, serf::ConsulHealth health,
                                   std::string_view note) {
    const auto has_changed = consul::set_health(now, wanted_, name, health, note);
    if (!has_changed) return has_changed.error();
    if (*has_changed) ++version_;
    return {};
}

Result<void> Registrar::update(const serf::ConsulService& service) {
    const auto has_changed = update_service(wanted_, service);
    if (!has_changed) return has_changed.error();
    if (*has_changed) updated_version_ = ++version_;
    return {};
}

void Registrar::hurry_notes(TimePoint now) {
    for (WantedService& wanted : wanted_) wanted.next_note.hurry();
    release_notes(now);
}

void Registrar::end_health_ttls() {
    if (tried_version_ == 0) return;  // we have written nothing
    for (WantedService& wanted : wanted_) {
        const bool is_known_critical =
            wanted.service.health == serf::ConsulHealth::critical && has_synced(version_);
        if (!wanted.service.health_ttl || is_known_critical) continue;
        make_critical(wanted, "the program no longer reports its health");
        last_write_ = LastWrite{};
    }
    if (last_write_) ++version_;
}

void Registrar::stop(TimePoint now) { stopped_at_ = now; }

// A service that reaches Consul after our node has left would stay in DNS without a check. So after
// stop(), a series of calls that has added a service gets time to notice that the node is gone, and
// to remove the service again.
bool Registrar::gives_up(TimePoint now) const {
    if (!stopped_at_) return false;
    const bool has_work = last_write_.has_value() || (pass_ && pass_->has_added);
    return !has_work || now >= *stopped_at_ + last_pass_time;
}

// --- steps ---------------------------------------------------------------------------------------

Registrar::Step Registrar::next(TimePoint now, const NodeFacts& node) {
    expire_health(now);
    release_notes(now);
    while (!gives_up(now)) {
        assert_invariants();
        if (pass_) {
            if (auto call = next_call(node)) return std::move(*call);
            end_pass(now, node);
            continue;
        }
        if (last_write_) {
            // Consul itself takes the services of a node out that has left or is cut off.
            if (!node.self || node.is_alone) {
                last_write_.reset();
            } else if (now < last_write_->due) {
                return WaitUntil{last_write_->due};
            } else {
                begin_pass(SyncStep::write_health, *node.self);
            }
            continue;
        }
        // Without services, the work is done once the old entries are gone.
        if (wanted_.empty() && status_) break;
        const SyncStep step =
            may_sync(now, node) ? schedule_.next(now, node.incarnation, owed()) : SyncStep::wait;
        if (step == SyncStep::wait || !node.self) return WaitUntil{next_deadline(now, node)};
        begin_pass(step, *node.self);
    }
    if (last_write_) reports_.emplace_back(HealthLeftBehind{last_write_->error});
    last_write_.reset();
    return Finished{};
}

void Registrar::expire_health(TimePoint now) {
    for (WantedService& wanted : wanted_) {
        if (!expire(now, wanted)) continue;
        ++version_;
        reports_.emplace_back(HealthExpired{wanted});
    }
}

void Registrar::release_notes(TimePoint now) {
    for (WantedService& wanted : wanted_) {
        if (release_note(now, wanted)) ++version_;
    }
}

bool Registrar::may_sync(TimePoint now, const NodeFacts& node) {
    if (!node.self) {
        set_status(Error{Errc::shutting_down, "this node has left"});
        return false;
    }
    if (!node.is_alone) {
        last_with_peers_ = now;
        return true;
    }
    schedule_ = {};  // so that a sync follows the next join at once
    if (now - last_with_peers_ > join_time)
        set_status(Error{Errc::join_failed, "this node is alone; let it join a Consul server or agent"});
    return false;
}

Owed Registrar::owed() const {
    const bool has_checks =
        std::ranges::any_of(wanted_, [](const auto& any) { return any.service.health.has_value(); });
    const bool owes_services = synced_version_ < updated_version_;
    const bool owes_health = synced_version_ < version_ && has_checks;
    if (!owes_services && !owes_health) return Owed::nothing;
    if (tried_version_ == version_) return Owed::retry;
    return owes_services ? Owed::services : Owed::health;
}

TimePoint Registrar::next_deadline(TimePoint now, const NodeFacts& node) const {
    TimePoint deadline = now + node_look_interval;
    for (const WantedService& wanted : wanted_)
        deadline = std::min({deadline, wanted.expires.value_or(deadline),
                             wanted.next_note.next_deadline().value_or(deadline)});
    if (!node.self) return deadline;
    if (!node.is_alone) return std::min(deadline, schedule_.next_deadline(now, owed()));
    const bool expects_join = synced_version_ < version_ && now - last_with_peers_ <= join_time;
    return expects_join ? std::min(deadline, now + join_look_interval) : deadline;
}

// --- passes --------------------------------------------------------------------------------------

void Registrar::begin_pass(SyncStep kind, const serf::Member& self) {
    MEMBERLIST_ASSERT(!pass_ && kind != SyncStep::wait);
    pass_ = Pass{.kind = kind, .version = version_};
    tried_version_ = version_;
    kind == SyncStep::sync ? catalog_.begin_sync(self, wanted_) : catalog_.begin_health_writes(self, wanted_);
}

// A node that is leaving adds no services, but may still remove the ones that it has just added.
std::optional<CatalogCall> Registrar::next_call(const NodeFacts& node) {
    for (const CatalogCall* call = nullptr; pass_ && (call = catalog_.next_call()) != nullptr;) {
        const bool adds = call->purpose == CatalogCall::Purpose::add_service;
        const bool is_leaving = stopped_at_ || !node.self;
        if (!adds || !is_leaving) {
            pass_->has_added |= adds;
            return *call;
        }
        catalog_.on_answer(Errc::shutting_down);
    }
    return std::nullopt;
}

void Registrar::on_answer(const Result<Json>& answer) {
    MEMBERLIST_ASSERT(pass_.has_value());
    catalog_.on_answer(answer);
}

void Registrar::end_pass(TimePoint now, const NodeFacts& node) {
    MEMBERLIST_ASSERT(pass_ && catalog_.next_call() == nullptr);
    const Pass pass = std::exchange(pass_, std::nullopt).value_or(Pass{});
    if (stopped_at_ && (!last_write_ || pass.version < version_)) return;
    Result<void> result = catalog_.result();
    if (pass.kind == SyncStep::write_health && !result) {
        if (node.self) begin_pass(SyncStep::sync, *node.self);
        return;
    }
    if (stopped_at_) return end_last_write(now, result);
    if (pass.kind == SyncStep::sync) {
        schedule_.on_synced(now, result.has_value());
        const std::vector<std::string>& foreign = catalog_.kept_foreign();
        if (std::exchange(reported_foreign_, foreign) != foreign && !foreign.empty())
            reports_.emplace_back(ForeignEntries{foreign});
        reports_.emplace_back(SyncEnded{result});
    }
    if (result) synced_version_ = pass.version;
    set_status(std::move(result));
}

// `shutting_down` stands for a service that Consul lacks, and that we no longer add.
void Registrar::end_last_write(TimePoint now, const Result<void>& result) {
    constexpr std::chrono::milliseconds pause{500};
    last_write_.reset();
    if (!result && result.error().code != Errc::shutting_down)
        last_write_ = LastWrite{now + pause, result.error()};
}

void Registrar::on_lack_of_resources(TimePoint now) noexcept {
    pass_.reset();
    schedule_.on_synced(now, false);
}

void Registrar::set_status(Result<void> status) {
    if (status) {
        if (!status_) reports_.emplace_back(Registered{});
        reported_failure_.clear();
        has_registered_ = true;
    } else {
        const Error& error = status.error();
        const bool is_expected = error.code == Errc::shutting_down ||
                                 (error.code == Errc::unknown_node && schedule_.failures() <= quiet_failures);
        if (!is_expected && std::exchange(reported_failure_, error.message()) != error.message())
            reports_.emplace_back(NewFailure{error});
    }
    status_ = std::move(status);
}

}  // namespace memberlist::consul
