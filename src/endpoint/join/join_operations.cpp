#include "endpoint/join/join_operations.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "base/advice.hpp"
#include "endpoint/seed.hpp"

namespace memberlist::endpoint {

namespace {

bool has_refusal(const JoinSummary& summary) {
    const auto failures = summary.failures();
    return std::any_of(failures.begin(), failures.end(),
                       [](const SeedFailure& failure) { return failure.error.code == Errc::join_refused; });
}

// The first node of a cluster often finds only itself among the seeds.
bool leads_only_to_us(const JoinSummary& summary) {
    const auto failures = summary.failures();
    return std::all_of(failures.begin(), failures.end(),
                       [](const SeedFailure& failure) { return failure.error.code == Errc::own_address; });
}

bool finds_only_closed_ports(const JoinSummary& summary) {
    return std::ranges::all_of(summary.failures(), [](const SeedFailure& failure) {
        return failure.error.code == Errc::own_address || failure.error.code == std::errc::connection_refused;
    });
}

Error with_port_advice(Error error, std::uint16_t port) {
    const std::string advice = port_advice(port);
    if (!advice.empty() && error.code != Errc::own_address)
        error.detail = error.message() + " (" + advice + ")";
    return error;
}

// For seeds that lead only to us. A seed without a port takes ours, but if that is an unusual one,
// the user has probably meant another node on this host.
void warn_of_missing_ports(const JoinSummary& summary, const Logger& log) {
    // Those of memberlist and Serf, of Consul, and of Alertmanager.
    constexpr std::array usual_ports{7946, 8301, 9094};
    const auto takes_our_port = [](const SeedOutcome& outcome) {
        const auto seed = Seed::parse(outcome.seed, 0);
        return seed && !seed->has_port && !seed->is_service();
    };
    const auto failures = summary.failures();
    if (failures.empty() || !std::ranges::all_of(summary.seeds, takes_our_port)) return;
    const std::optional<SocketAddress> own = failures.front().address;
    if (!own || std::ranges::count(usual_ports, own->port) > 0) return;
    log.warn(
        "the seeds have no port, so they lead to this node at {address}, which founds a cluster alone; to "
        "join another node, write its seed as HOST:PORT",
        {{"address", *own}});
}

}  // namespace

// --- seeds ---------------------------------------------------------------------------------------

JoinId JoinOperations::start(const JoinPlan& plan, const std::vector<std::string>& seeds) {
    const JoinId id{++last_id_};
    Join& join = joins_[id];
    join.plan = plan;
    if (plan.delays_founding) last_delayed_ = id;
    was_rejoin_futile_ = false;
    join.unsettled = seeds.size();
    for (const std::string& text : seeds) join.seeds.emplace_back().text = text;
    return id;
}

void JoinOperations::on_resolved(JoinId id, std::size_t seed, const std::string& name,
                                 const std::vector<SocketAddress>& addresses) {
    SeedState* state = settle(id, seed);
    if (state == nullptr) return;
    Join& join = *find(id);
    std::optional<Error> error;
    state->error = Errc::limit_exceeded;  // stays if memory runs out before the end
    std::vector<SocketAddress> in_turn = addresses;
    std::ranges::stable_sort(in_turn, {}, [&](const SocketAddress& to) { return last_failure(join, to); });
    for (const SocketAddress& address : in_turn) {
        if (std::find(state->addresses.begin(), state->addresses.end(), address) != state->addresses.end())
            continue;
        if (state->addresses.size() == limits_.seed_addresses_max) {
            error =
                Error{Errc::limit_exceeded, "only the first " + std::to_string(limits_.seed_addresses_max) +
                                                " of its addresses are tried"};
            break;
        }
        // Two seeds may lead to the same address. Try it once.
        const bool is_new = join.targets.try_emplace(address).second;
        state->addresses.push_back(address);
        const bool is_unasked = join.plan.kind != JoinKind::requested;
        if (is_new) enqueue(join, {.join = id, .to = address, .name = name, .is_unasked = is_unasked});
    }
    state->error = std::move(error);
}

// Hosts that are down can take up all the time of a join. If every join began with the same ones,
// the others would never be dialed.
void JoinOperations::enqueue(Join& join, JoinAttempt attempt) const {
    const JoinId failure = last_failure(join, attempt.to);
    const auto before =
        std::find_if(join.waiting.rbegin(), join.waiting.rend(), [&](const JoinAttempt& other) {
            return other.step != JoinStep::push || last_failure(join, other.to) <= failure;
        });
    join.waiting.insert(before.base(), std::move(attempt));
}

JoinId JoinOperations::last_failure(const Join& join, const SocketAddress& address) const {
    const auto found = join.plan.kind == JoinKind::alone ? failed_in_.find(address) : failed_in_.end();
    return found == failed_in_.end() ? JoinId{} : found->second;
}

void JoinOperations::note_failures(JoinId id, const Join& join) {
    constexpr std::size_t addresses_max = 16'384;  // a name may have new ones each time
    if (failed_in_.size() > addresses_max) failed_in_.clear();
    for (const auto& [address, target] : join.targets) {
        if (target.progress != JoinProgress::waiting) failed_in_[address] = id;
    }
}

// Seeds that are down can take up the time of several joins.
bool JoinOperations::makes_us_founder(const Join& join) const {
    const auto is_ours = [](const auto& target) { return target.second.is_ours(); };
    const auto has_failed_after_delay = [&](const auto& target) {
        return last_failure(join, target.first) > last_delayed_;
    };
    return std::ranges::any_of(join.targets, is_ours) &&
           std::ranges::all_of(join.targets, has_failed_after_delay);
}

SeedRejections JoinOperations::rejections_of(const Join& join) {
    SeedRejections rejections;
    for (const auto& [address, target] : join.targets) {
        if (!target.error) continue;
        if (is_refusal(*target.error)) ++rejections.refusals;
        rejections.has_hang_up |= target.progress == JoinProgress::connected && is_hang_up(*target.error);
    }
    const std::vector<SocketAddress>& first = join.seeds.front().addresses;
    const auto is_ours = [&](const SocketAddress& address) { return join.targets.at(address).is_ours(); };
    rejections.are_we_first_seed = !first.empty() && std::ranges::all_of(first, is_ours);
    return rejections;
}

void JoinOperations::on_unresolved(JoinId id, std::size_t seed, Error error) {
    SeedState* state = settle(id, seed);
    if (state == nullptr) return;
    // A join without an operation repeats. Its end says enough.
    if (find(id)->plan.kind == JoinKind::requested) {
        log_.warn("cannot join a seed: {error}", {{"error", error}, {"seed", state->text}});
    }
    state->error = std::move(error);
}

JoinOperations::SeedState* JoinOperations::settle(JoinId id, std::size_t seed) {
    Join* join = find(id);
    if (join == nullptr || seed >= join->seeds.size() || join->seeds[seed].is_settled) return nullptr;
    join->seeds[seed].is_settled = true;
    --join->unsettled;
    return &join->seeds[seed];
}

// --- attempts ------------------------------------------------------------------------------------

void JoinOperations::skip_members(const core::MemberTable& members, core::MemberId self) {
    for (auto& entry : joins_) {
        Join& join = entry.second;
        if (join.plan.kind != JoinKind::seed_rejoin || join.unsettled > 0) continue;
        if (std::exchange(join.has_skipped_members, true)) continue;
        bool has_peer = false;
        for (const core::MemberId member : members.live()) {
            const auto target = join.targets.find(members[member].address());
            if (target == join.targets.end() || members[member].is_unreachable) continue;
            target->second.is_member = true;
            if (member != self && !std::exchange(has_peer, true)) note_proven(join, target->first);
        }
        std::erase_if(join.waiting,
                      [&](const JoinAttempt& attempt) { return join.targets[attempt.to].is_member; });
    }
}

std::optional<JoinAttempt> JoinOperations::next_attempt() {
    for (auto& [id, join] : joins_) {
        if (join.waiting.empty() || join.running >= parallel_max(join)) continue;
        const auto next =
            join.waiting.begin() + static_cast<std::ptrdiff_t>(join.plan.turn % join.waiting.size());
        JoinAttempt attempt = std::move(*next);
        join.waiting.erase(next);
        join.targets[attempt.to].note(JoinProgress::dialed);
        ++join.running;
        return attempt;
    }
    return std::nullopt;
}

void JoinOperations::on_connected(const JoinAttempt& attempt) {
    if (Join* join = find(attempt.join)) join->targets[attempt.to].note(JoinProgress::connected);
}

// A seed_rejoin waits until all seeds are resolved, then tries one address at a time.
std::size_t JoinOperations::parallel_max(const Join& join) const {
    if (join.plan.kind != JoinKind::seed_rejoin) return limits_.join_parallel;
    return join.unsettled == 0 ? 1 : 0;
}

void JoinOperations::on_look(const JoinAttempt& attempt, const Result<void>& permission, bool lists_us) {
    Join* join = find(attempt.join);
    if (join == nullptr) return;
    const bool is_rejoin = join->plan.kind == JoinKind::seed_rejoin;
    if (!permission) {
        was_rejoin_futile_ = is_rejoin;
        return on_failure(attempt, permission.error());
    }
    if (is_rejoin && lists_us) return on_joined(attempt);
    // Two seeds may have passed to two clusters, so only one is joined.
    if (!std::exchange(join->has_passed_look, true)) return ask_again(attempt);
    --join->running;
}

std::optional<JoinAttempt> JoinOperations::on_reply(const JoinAttempt& attempt, const JoinReply& reply,
                                                    std::uint32_t incarnation) {
    const JoinVerdict verdict = judge_reply(attempt, reply, incarnation);
    switch (verdict.kind) {
        case JoinVerdict::Kind::unproven: {
            JoinAttempt next = attempt;
            next.step = verdict.next;
            if (attempt.step == JoinStep::check) ++next.inconclusive_checks;
            if (Join* join = find(attempt.join)) {
                Target& target = join->targets[attempt.to];
                target.progress = JoinProgress::answered;
                target.awaits_gossip = next.inconclusive_checks > 0;
            }
            return next;
        }
        case JoinVerdict::Kind::refused: on_failure(attempt, refusal_of(reply.record)); break;
        case JoinVerdict::Kind::ourselves: on_failure(attempt, Errc::own_address); break;
        case JoinVerdict::Kind::joined: on_joined(attempt); break;
    }
    return std::nullopt;
}

void JoinOperations::on_joined(const JoinAttempt& attempt) {
    Join* join = find(attempt.join);
    if (join == nullptr) return;
    --join->running;
    was_rejoin_futile_ = lists_us_anyway(*join, attempt);
    join->targets[attempt.to].is_joined = !was_rejoin_futile_;
    note_proven(*join, attempt.to);
    if (join->plan.kind != JoinKind::requested) join->waiting.clear();
    report_progress(*join);
}

// Whether the address leads to a node that already listed us. It may belong to a load balancer in
// front of our cluster. Only the reply to the first push/pull can prove that.
bool JoinOperations::lists_us_anyway(const Join& join, const JoinAttempt& attempt) {
    const bool is_first_reply = attempt.step == JoinStep::push || attempt.step == JoinStep::ping;
    return join.plan.kind == JoinKind::seed_rejoin && is_first_reply;
}

void JoinOperations::note_proven(const Join& join, const SocketAddress& address) const {
    if (!on_proven_) return;
    for (const SeedState& seed : join.seeds) {
        const auto& all = seed.addresses;
        if (std::find(all.begin(), all.end(), address) != all.end()) on_proven_(seed.text, join.plan.kind);
    }
}

void JoinOperations::ask_again(const JoinAttempt& attempt) {
    Join* join = find(attempt.join);
    if (join == nullptr) return;
    const bool was_unlisted = attempt.step != JoinStep::ping;
    if (join->plan.kind == JoinKind::seed_rejoin && was_unlisted) join->waiting.clear();
    join->waiting.push_front(attempt);
    join->waiting.front().is_unasked = false;
    --join->running;  // not before: if memory runs out, the attempt has yet to fail
}

void JoinOperations::resume_paused(TimePoint now) {
    for (; !paused_.empty() && paused_.begin()->first <= now; paused_.erase(paused_.begin()))
        ask_again(paused_.begin()->second);
}

void JoinOperations::on_echo(const SocketAddress& seed, bool lists_us) {
    std::erase_if(paused_, [&](const auto& entry) {
        if (entry.second.to != seed) return false;
        lists_us ? on_joined(entry.second) : ask_again(entry.second);
        return true;
    });
}

// An address that is not ours has led back to us. If it is a load balancer's, the next connection
// may reach a member, and we must not found a second cluster beside that one.
bool JoinOperations::may_lead_elsewhere(Join& join, const SocketAddress& address) const {
    constexpr std::uint8_t returns_max = 12;
    Target& target = join.targets[address];
    return join.plan.kind == JoinKind::alone && target.progress >= JoinProgress::connected &&
           (seed_status_ == SeedStatus::untried || seed_status_ == SeedStatus::unanswered) &&
           ++target.returns < returns_max;
}

void JoinOperations::on_failure(const JoinAttempt& attempt, const Error& error, Error shown) {
    Join* join = find(attempt.join);
    if (join == nullptr) return;
    if (error.code == Errc::own_address && may_lead_elsewhere(*join, attempt.to))
        return ask_again({.join = attempt.join, .to = attempt.to, .name = attempt.name});
    if (attempt.step == JoinStep::check && error.code != Errc::join_refused) {
        shown.detail = "the peer answered, but could not be asked whether it lists us: " + shown.message();
    }
    log_.debug("failed to join {address}: {error}", {{"address", attempt.to}, {"error", error}});
    --join->running;
    join->targets[attempt.to].error = std::move(shown);
}

// --- how a join ends -----------------------------------------------------------------------------

std::vector<JoinId> JoinOperations::expire(TimePoint now) {
    std::vector<JoinId> expired;
    for (auto& [id, join] : joins_) {
        if (!join.plan.deadline || *join.plan.deadline > now) continue;
        for (auto& [address, target] : join.targets) {
            if (target.is_open() && target.awaits_gossip) {
                target.is_joined = true;
                note_proven(join, address);
            }
            if (target.is_open()) target.error = explain_join_deadline(target.progress);
        }
        fail_open(join, {Errc::timed_out,
                         "name lookup failed: no answer before the join's deadline; can this host reach its "
                         "name server?"});
        expired.push_back(id);
    }
    return expired;
}

std::optional<TimePoint> JoinOperations::next_deadline() const {
    std::optional<TimePoint> next;
    if (!paused_.empty()) next = paused_.begin()->first;
    for (const auto& [id, join] : joins_) {
        const auto& deadline = join.plan.deadline;
        if (deadline && (!next || *deadline < *next)) next = deadline;
    }
    return next;
}

void JoinOperations::fail_open(Join& join, const Error& error) {
    for (SeedState& seed : join.seeds) {
        if (!std::exchange(seed.is_settled, true)) seed.error = error;
    }
    for (auto& [address, target] : join.targets) {
        if (target.is_open()) target.error = error;
    }
    join.left_lookups = join.unsettled > 0;
    join.unsettled = join.running = 0;
    join.waiting.clear();
}

void JoinOperations::finish_complete(Actions& out, Until until) {
    for (auto entry = joins_.begin(); entry != joins_.end();) {
        if (!entry->second.is_complete()) {
            ++entry;
            continue;
        }
        if (until == Until::first_success && summary_of(entry->second).joined > 0) return;
        report(entry->first, entry->second, std::nullopt, out);
        entry = joins_.erase(entry);
    }
}

void JoinOperations::cancel(JoinId id, const Error& error, Actions& out) {
    const auto entry = joins_.find(id);
    if (entry == joins_.end()) return;
    fail_open(entry->second, error);
    report(id, entry->second, error, out);
    joins_.erase(entry);
}

void JoinOperations::cancel_all(const Error& error, Actions& out) {
    while (!joins_.empty()) cancel(joins_.begin()->first, error, out);
}

// `error`: why the join ends early. Absent: judged by what was joined.
void JoinOperations::report(JoinId id, Join& join, std::optional<Error> error, Actions& out) {
    if (join.left_lookups) out.push(ForgetSeeds{id});
    JoinSummary summary = summary_of(join);
    // If our seeds lead only to us, there is nobody who could accept us.
    const bool is_first_node = join.plan.kind == JoinKind::alone && leads_only_to_us(summary);
    if (join.plan.kind == JoinKind::alone) rejections_ = rejections_of(join);
    if (summary.joined > 0) failed_in_.clear();
    if (summary.joined == 0 && join.plan.kind == JoinKind::alone) note_failures(id, join);
    if (summary.joined > 0) seed_status_ = SeedStatus::accepted;
    if (seed_status_ != SeedStatus::accepted && join.plan.kind == JoinKind::alone) {
        const bool founds = !error && (is_first_node || makes_us_founder(join));
        if (is_first_node && seed_status_ != SeedStatus::founder) warn_of_missing_ports(summary, log_);
        seed_status_ = founds ? SeedStatus::founder : SeedStatus::unanswered;
    }
    if (summary.joined > 0 || is_first_node) is_refused_ = false;
    if (summary.joined == 0 && has_refusal(summary) && !join.plan.had_peers) is_refused_ = true;
    if (!error) error = explain_join(summary);
    if (join.plan.kind != JoinKind::requested)
        return report_background(join, std::move(summary), std::move(*error), out);
    if (summary.joined > 0) log_.info("joined {joined} of the seeds", {{"joined", summary.joined}});
    out.push(
        Finish{.operation = join.plan.operation, .error = std::move(*error), .join = std::move(summary)});
}

void JoinOperations::report_background(const Join& join, JoinSummary summary, Error error, Actions& out) {
    if (error.code == Errc::shutting_down) return;
    if (summary.joined > 0) {
        log_.info("joined {joined} of the seeds", {{"joined", summary.joined}});
        failures_logged_.reset();
    } else if (join.plan.kind == JoinKind::seed_rejoin) {
        return;
    } else if (!leads_only_to_us(summary)) {
        log_failure(error, join.plan.expects_closed_ports && finds_only_closed_ports(summary));
    }
    out.push(Announce{SeedsTried{.summary = std::move(summary), .error = std::move(error)}});
}

void JoinOperations::log_failure(const Error& error, bool is_expected) {
    // The same failure is news again once it is no longer expected.
    if (!failures_logged_.passes((is_expected ? "expected: " : "") + error.detail)) return;
    const LogField cause{"error", error};
    log_.write(is_expected ? LogLevel::info : LogLevel::warn,
               "cannot join any seed, and will try again: {error}", std::span(&cause, 1));
}

void JoinOperations::report_progress(const Join& join) {
    if (!join.plan.on_progress) return;
    Join expired = join;
    fail_open(expired, Errc::timed_out);
    join.plan.on_progress(summary_of(expired));
}

JoinSummary JoinOperations::summary_of(const Join& join) {
    JoinSummary summary;
    for (const SeedState& seed : join.seeds) {
        SeedOutcome& outcome = summary.seeds.emplace_back();
        outcome.seed = seed.text;
        if (seed.error) outcome.failures.push_back({std::nullopt, *seed.error});
        for (const SocketAddress& address : seed.addresses) {
            const Target& target = join.targets.at(address);
            if (target.progress != JoinProgress::waiting) outcome.tried.push_back(address);
            if (target.is_joined) outcome.joined.push_back(address);
            if (target.error)
                outcome.failures.push_back({address, with_port_advice(*target.error, address.port)});
        }
        // Name servers rotate the addresses, but the same failures must read the same.
        std::sort(outcome.failures.begin(), outcome.failures.end(),
                  [](const JoinFailure& a, const JoinFailure& b) { return a.address < b.address; });
    }
    for (const auto& [address, target] : join.targets) summary.joined += target.is_joined;
    return summary;
}

// --- looking -------------------------------------------------------------------------------------

SeedStatus JoinOperations::seed_status() const {
    bool is_doubted = is_refused_;
    for (const auto& [id, join] : joins_) {
        for (const auto& [address, target] : join.targets) {
            if (target.is_joined) return SeedStatus::accepted;
            is_doubted |= target.error ? target.error->code == Errc::join_refused
                                       : target.progress == JoinProgress::answered;
        }
    }
    return is_doubted && seed_status_ != SeedStatus::accepted ? SeedStatus::doubted : seed_status_;
}

bool JoinOperations::has_dialed() const {
    const auto is_dialed = [](const auto& target) { return target.second.progress != JoinProgress::waiting; };
    return seed_status_ != SeedStatus::untried || std::ranges::any_of(joins_, [&](const auto& entry) {
               return std::ranges::any_of(entry.second.targets, is_dialed);
           });
}

SeedRejections JoinOperations::rejections() const {
    SeedRejections known = rejections_;
    for (const auto& [id, join] : joins_) {
        if (join.plan.kind != JoinKind::alone) continue;
        if (join.is_complete()) return rejections_of(join);
        known.refusals = std::max(known.refusals, rejections_of(join).refusals);
    }
    return known;
}

OpenSeed JoinOperations::open_seed(const core::MemberTable& members) const {
    OpenSeed open = OpenSeed::none;
    for (const auto& [id, join] : joins_) {
        if (join.plan.kind == JoinKind::requested || join.is_complete()) continue;
        open = OpenSeed::any;
        for (const auto& [address, target] : join.targets) {
            const bool is_connected = target.is_open() && target.progress >= JoinProgress::connected;
            if (is_connected && members.find_live(address) == nullptr) return OpenSeed::connected_stranger;
        }
    }
    return open;
}

JoinOperations::Join* JoinOperations::find(JoinId id) {
    const auto found = joins_.find(id);
    return found == joins_.end() ? nullptr : &found->second;
}

std::optional<JoinId> JoinOperations::find(OpId operation) const {
    const auto found = std::find_if(joins_.begin(), joins_.end(), [&](const auto& entry) {
        const JoinPlan& plan = entry.second.plan;
        return plan.kind == JoinKind::requested && plan.operation == operation;
    });
    return found == joins_.end() ? std::nullopt : std::optional(found->first);
}

std::vector<JoinId> JoinOperations::in_background() const {
    std::vector<JoinId> ids;
    for (const auto& [id, join] : joins_) {
        if (join.plan.kind != JoinKind::requested) ids.push_back(id);
    }
    return ids;
}

}  // namespace memberlist::endpoint
