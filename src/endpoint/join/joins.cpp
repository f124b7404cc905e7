#include "endpoint/join/joins.hpp"

#include <algorithm>

#include "base/assert.hpp"

namespace memberlist::endpoint {

JoinId Joins::start(const JoinPlan& plan) {
    const bool is_rejoin = plan.kind == JoinKind::seed_rejoin;
    const JoinOptions options{.parallel_max = is_rejoin ? 1 : limits_.join_parallel,
                              .seed_addresses_max = limits_.seed_addresses_max,
                              .turn = plan.turn,
                              .stops_at_success = plan.kind != JoinKind::requested,
                              .seeks_stranger = is_rejoin};
    const JoinId id{++last_id_};
    joins_.emplace(id, Entry{plan, RunningJoin(options, plan.seeds)});
    policy_.set_rejoin_futile(false);
    return id;
}

void Joins::on_resolved(JoinId id, std::size_t seed, const std::string& name, const Lookup& lookup) {
    const auto found = joins_.find(id);
    if (found == joins_.end()) return;
    const JoinPlan& plan = found->second.plan;
    const auto rank = [&](const SocketAddress& to) { return policy_.rank(plan.kind, to); };
    if (lookup) return found->second.join.on_resolved(seed, name, *lookup, rank);
    // A join in the background is repeated, so only its failure as a whole is logged.
    if (found->second.join.on_unresolved(seed, lookup.error()) && plan.kind == JoinKind::requested)
        log_.warn("cannot join a seed: {error}", {{"error", lookup.error()}, {"seed", plan.seeds[seed]}});
}

std::optional<JoinAttempt> Joins::next_attempt(const core::MemberTable& members, core::MemberId self) {
    for (auto& [id, entry] : joins_) {
        if (const auto peer = entry.join.skip_members(members, self))
            policy_.on_reached(entry.plan.kind, entry.join, *peer);
        const std::optional<SocketAddress> to = entry.join.next_address();
        if (!to) continue;
        const AddressJoin& address = entry.join.addresses().at(*to);
        JoinAttempt attempt{id, *to, address.name()};
        const bool needs_look = entry.plan.kind != JoinKind::requested && policy_.needs_look(*to);
        report(attempt, [&](AddressJoin& join) { join.on_started(needs_look); });
        attempt.exchange = address.state();
        has_dialed_ = true;
        return attempt;
    }
    return std::nullopt;
}

// --- reports about one address -------------------------------------------------------------------

void Joins::report(const JoinAttempt& attempt, const AddressJoin::Input& input, const Error* cause) {
    using State = AddressJoin::State;
    const auto found = joins_.find(attempt.join);
    if (found == joins_.end()) return;
    const JoinPlan& plan = found->second.plan;
    RunningJoin& join = found->second.join;
    const AddressJoin& address = join.addresses().at(attempt.to);
    const State before = address.state();
    join.update(attempt.to, input, policy_.may_redial(plan.kind));
    // The timer is set even without a change of state: if setting it throws std::bad_alloc, the
    // stream repeats its report.
    if (address.state() == State::pausing) paused_.emplace(address.pause_end(), attempt);
    if (address.state() == before) return;
    if (const std::optional<Error>& error = address.error()) {
        const bool stays_apart = before == State::looking && error->code == Errc::refused_by_policy;
        if (stays_apart) policy_.set_rejoin_futile(plan.kind == JoinKind::seed_rejoin);
        const Error& reason = cause != nullptr ? *cause : *error;
        log_.debug("failed to join {address}: {error}", {{"address", attempt.to}, {"error", reason}});
    }
    if (address.state() != State::joined) return;
    policy_.set_rejoin_futile(!join.is_success(address));
    policy_.on_reached(plan.kind, join, attempt.to);
    if (!plan.on_progress) return;
    RunningJoin timed_out = join;
    timed_out.cancel(Errc::timed_out);
    plan.on_progress(timed_out.summary());
}

void Joins::on_echo(const SocketAddress& seed, bool lists_us) {
    std::erase_if(paused_, [&](const auto& pause) {
        if (pause.second.to != seed) return false;
        report(pause.second, [&](AddressJoin& join) { join.on_pause_over(lists_us); });
        return true;
    });
}

// --- how a join ends -----------------------------------------------------------------------------

std::vector<JoinId> Joins::on_deadline(TimePoint now) {
    for (; !paused_.empty() && paused_.begin()->first <= now; paused_.erase(paused_.begin()))
        report(paused_.begin()->second, [](AddressJoin& join) { join.on_pause_over(false); });
    std::vector<JoinId> expired;
    for (auto& [id, entry] : joins_) {
        if (!entry.plan.deadline || *entry.plan.deadline > now) continue;
        entry.join.on_deadline();
        for (const auto& [to, address] : entry.join.addresses()) {
            if (address.evidence() == AddressJoin::Evidence::deadline)
                policy_.on_reached(entry.plan.kind, entry.join, to);
        }
        expired.push_back(id);
    }
    return expired;
}

std::optional<TimePoint> Joins::next_deadline() const {
    std::optional<TimePoint> next;
    if (!paused_.empty()) next = paused_.begin()->first;
    for (const auto& [id, entry] : joins_) {
        if (entry.plan.deadline && (!next || *entry.plan.deadline < *next)) next = entry.plan.deadline;
    }
    return next;
}

void Joins::finish_complete(Actions& out) {
    for (auto next = joins_.begin(); next != joins_.end();) {
        const auto& [id, entry] = *next++;
        if (entry.join.is_complete()) finish(id, std::nullopt, out);
    }
}

void Joins::cancel(JoinId id, const Error& error, Actions& out) {
    if (!joins_.contains(id)) return;
    joins_.at(id).join.cancel(error);
    finish(id, error, out);
}

void Joins::cancel_all(const Error& error, Actions& out) {
    while (!joins_.empty()) cancel(joins_.begin()->first, error, out);
}

// Reports the end of a complete join, and forgets it. `error` is present if it was canceled.
void Joins::finish(JoinId id, std::optional<Error> error, Actions& out) {
    const auto& [plan, join] = joins_.at(id);
    MEMBERLIST_ASSERT(join.is_complete());
    if (join.has_abandoned_lookups()) out.push(ForgetSeeds{id});
    policy_.on_join_over(id, plan, join, error.has_value());
    JoinSummary summary = join.summary();
    if (!error) error = explain_join(summary);
    const bool is_requested = plan.kind == JoinKind::requested;
    const bool is_news = summary.joined > 0 || plan.kind == JoinKind::alone;
    const bool is_announced = !is_requested && is_news && error->code != Errc::shutting_down;
    if (summary.joined > 0 && (is_requested || is_announced))
        log_.info("joined {joined} of the seeds", {{"joined", summary.joined}});
    if (is_requested) {
        out.push(Finish{.operation = plan.operation, .error = std::move(*error), .join = std::move(summary)});
    } else if (is_announced) {
        summary.joined > 0 ? failures_logged_.reset() : log_failure(plan, summary, *error);
        out.push(Announce{SeedsTried{.summary = std::move(summary), .error = std::move(*error)}});
    }
    joins_.erase(id);
}

void Joins::log_failure(const JoinPlan& plan, const JoinSummary& summary, const Error& error) {
    if (leads_only_to_us(summary)) return;
    bool is_expected = plan.expects_closed_ports;
    for (const auto& [seed, address, why] : summary.failures())
        is_expected &= why.code == Errc::own_address || why.code == std::errc::connection_refused;
    // The same failure is news again once it is no longer expected.
    if (!failures_logged_.passes((is_expected ? "expected: " : "") + error.detail)) return;
    const LogField cause{"error", error};
    log_.write(is_expected ? LogLevel::info : LogLevel::warn,
               "cannot join any seed, and will try again: {error}", std::span(&cause, 1));
}

// --- what the running joins show -----------------------------------------------------------------

ReadyFacts Joins::ready_facts(const core::MemberTable& members) const {
    ReadyFacts facts = policy_.ready_facts();
    for (const auto& [id, entry] : joins_) {
        // The refusals of the current attempt count as soon as they outnumber those of the last.
        if (entry.plan.kind == JoinKind::alone)
            facts.rejections.refusals = std::max(facts.rejections.refusals, entry.join.rejections().refusals);
        const bool is_awaited = entry.plan.kind != JoinKind::requested && !entry.join.is_complete();
        if (is_awaited) facts.open_seed = OpenSeed::any;
        for (const auto& [to, address] : entry.join.addresses()) {
            if (address.is_doubtful()) facts.seed_status = std::max(facts.seed_status, SeedStatus::doubted);
            if (entry.join.is_success(address)) facts.seed_status = SeedStatus::accepted;
            if (is_awaited && address.is_connected() && members.find_live(to) == nullptr)
                facts.open_seed = OpenSeed::connected_stranger;
        }
    }
    return facts;
}

std::optional<JoinId> Joins::find(std::optional<OpId> operation) const {
    for (const auto& [id, entry] : joins_) {
        if (entry.plan.kind == JoinKind::requested ? operation == entry.plan.operation : !operation)
            return id;
    }
    return std::nullopt;
}

}  // namespace memberlist::endpoint
