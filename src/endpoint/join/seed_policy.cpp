#include "endpoint/join/seed_policy.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "base/assert.hpp"
#include "base/backoff.hpp"

namespace memberlist::endpoint {

namespace {

constexpr Duration first_pause = std::chrono::seconds(1);
constexpr Duration longest_pause = std::chrono::seconds(30);
// The time that one join in the background has for all its seeds.
constexpr Duration join_timeout = std::chrono::seconds(30);

std::optional<SocketAddress> literal_of(const std::string& text, const EndpointConfig& config) {
    const auto seed = Seed::parse(text, config.swim.default_port);
    const auto literal = seed ? seed->literal_address() : seed.error();
    return literal ? *literal : std::nullopt;
}

std::set<SocketAddress> addresses_of(const RunningJoin& join) {
    std::set<SocketAddress> addresses;
    for (const auto& [address, attempt] : join.addresses()) addresses.insert(address);
    return addresses;
}

// The seeds lead only to this node. A seed without a port takes our port, and if that is an unusual
// one, the user has probably meant another node on this host.
void warn_of_missing_ports(const JoinSummary& summary, const Logger& log) {
    // The default ports of memberlist and Serf, of Consul, and of Alertmanager.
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

SeedPolicy::SeedPolicy(const EndpointConfig& config, core::Swim& swim, Rng rng)
    : config_(config), swim_(swim), rng_(rng), memory_(config.streams.seeds_remembered_max) {
    for (const std::string& seed : config.seeds) {
        if (const auto address = literal_of(seed, config)) swim.reconnector().seeds().add(*address);
    }
}

// --- when to join --------------------------------------------------------------------------------

void SeedPolicy::start(TimePoint now) {
    if (!config_.seeds.empty() || retries_for_application()) next_ = now;
}

void SeedPolicy::on_event(const Event& event) {
    core::SeedAddresses& seeds = swim_.reconnector().seeds();
    if (const auto* const left = std::get_if<NodeLeft>(&event)) seeds.on_member_gone(left->node.address);
    if (const auto* const lost = std::get_if<NodeUnreachable>(&event))
        seeds.on_member_gone(lost->node.address);
}

std::optional<TimePoint> SeedPolicy::next_deadline() const {
    if (!next_) return std::nullopt;
    return std::min(*next_, swim_.reconnector().next_seed_look().value_or(*next_));
}

std::optional<JoinPlan> SeedPolicy::on_deadline(TimePoint now, SeedStatus status, bool is_joining,
                                                ReadyVerdict verdict) {
    if (swim_.reconnector().take_seed_look(now)) {
        is_second_look_due_ = true;
        next_ = now;
    }
    if (!next_ || now < *next_) return std::nullopt;
    // Gossip that was meant for our previous process can give us peers before we have asked anybody
    // for the member list.
    const bool needs_first_join = !config_.seeds.empty() && status == SeedStatus::untried;
    const bool needs_seeds = needs_first_join || verdict == ReadyVerdict::outvoted;
    const bool has_reached_a_seed = has_reached_a_host_name_ || swim_.reconnector().seeds().has_reached_any();
    std::optional<JoinPlan> due;
    if (!needs_seeds && joins_only_once() && has_reached_a_seed) {
        next_.reset();
    } else if (swim_.state().is_leaving || is_joining) {
        next_ = now + first_pause;
    } else {
        const bool is_alone = !swim_.state().has_peers() || is_refused_ || needs_seeds;
        due = is_alone ? join_because_alone(now) : rejoin_seeds(now);
    }
    if (!due || due->seeds.empty()) return std::nullopt;
    due->deadline = now + join_timeout;
    return due;
}

JoinPlan SeedPolicy::join_because_alone(TimePoint now) {
    // Members that start or stop together do so within this time.
    constexpr Duration together = std::chrono::seconds(5);
    if (std::exchange(seed_rejoin_due_, std::nullopt)) attempts_ = 0;  // we had peers until now
    if (attempts_ == 0) alone_since_ = now;
    is_second_look_due_ = false;
    const Duration pause = Backoff{first_pause, longest_pause}.after(attempts_ + 1);
    if (pause < longest_pause) ++attempts_;
    next_ = now + jittered(pause, rng_);
    const TimePoint end_of_delay = alone_since_ + config_.founding_delay;
    // Closed ports are expected until shortly after the delay: where nodes start in order, the next
    // seed starts only once we are ready.
    JoinPlan plan{.kind = JoinKind::alone,
                  .seeds = config_.seeds,
                  .delays_founding = now < end_of_delay,
                  .expects_closed_ports = now < end_of_delay + together};
    if (plan.delays_founding) next_ = std::min(*next_, end_of_delay);
    if (!retries_for_application()) return plan;
    // Only host names are tried again, because another node may have an IP address by now.
    for (std::string& name : memory_.proven_names()) {
        if (std::ranges::count(plan.seeds, name) == 0) plan.seeds.push_back(std::move(name));
    }
    return plan;
}

// The first rejoins follow each other closely: nodes that start together often begin as several
// groups, and a peer that still remembers another node of our name takes us in only later.
std::optional<JoinPlan> SeedPolicy::rejoin_seeds(TimePoint now) {
    // How many futile rejoins the whole cluster makes per `seed_rejoin_interval`.
    constexpr std::size_t checks_per_interval = 8;
    next_ = now + longest_pause;  // we may be alone by then
    const Duration interval = joins_only_once() ? longest_pause : config_.seed_rejoin_interval;
    const bool is_second_look = std::exchange(is_second_look_due_, false);
    if (interval == Duration::zero()) {
        attempts_ = 0;  // so that the pauses begin short when we are alone again
        return std::nullopt;
    }
    bool is_our_turn = false;
    if (is_second_look || now >= seed_rejoin_due_.value_or(now)) {
        // Each rejoin costs a stranger, or a seed behind a load balancer, a push/pull. So the
        // members take turns.
        const Backoff pauses{first_pause, interval};
        is_our_turn = is_second_look || pauses.after(attempts_ + 1) < interval || !was_rejoin_futile_ ||
                      rng_.below(swim_.state().members.live_count()) < checks_per_interval;
        seed_rejoin_due_ = now + jittered(pauses.after(++attempts_ + 1), rng_);
    }
    next_ = std::min(*next_, *seed_rejoin_due_);
    if (!is_our_turn) return std::nullopt;
    return JoinPlan{.kind = JoinKind::seed_rejoin, .seeds = config_.seeds, .turn = rng_.next()};
}

// --- what joins report, and who founds a cluster -------------------------------------------------

void SeedPolicy::on_reached(JoinKind kind, const RunningJoin& join, const SocketAddress& address) {
    for (const RunningJoin::SeedState& seed : join.seeds()) {
        if (std::ranges::count(seed.addresses, address) == 0) continue;
        memory_.prove(seed.text);
        if (std::ranges::count(config_.seeds, seed.text) == 0) continue;
        const auto literal = literal_of(seed.text, config_);
        if (literal) swim_.reconnector().seeds().on_reached(*literal);
        has_reached_a_host_name_ |= !literal;
    }
    if (kind == JoinKind::alone) swim_.reconnector().on_joined_alone();
}

void SeedPolicy::on_join_over(JoinId id, const JoinPlan& plan, const RunningJoin& join, bool is_canceled) {
    MEMBERLIST_ASSERT(join.is_complete());
    const JoinSummary summary = join.summary();
    if (plan.kind == JoinKind::alone) rejections_ = join.rejections();
    if (plan.kind == JoinKind::alone && config_.seed_rejoin_interval == Duration::zero())
        swim_.reconnector().seeds().set_unchecked(addresses_of(join));
    if (plan.delays_founding) last_delayed_ = id;
    if (summary.joined > 0) {
        status_ = SeedStatus::accepted;
        is_refused_ = false;
        failed_in_.clear();
        return;
    }
    // A refusal does not count if the application has requested the join while we had peers.
    for (const SeedFailure& failure : summary.failures())
        is_refused_ |= failure.error.code == Errc::join_refused && !plan.had_peers;
    if (plan.kind != JoinKind::alone) return;
    // If our seeds lead only to us, there is nobody who could accept us.
    const bool is_first_node = leads_only_to_us(summary);
    if (is_first_node) is_refused_ = false;
    const bool may_found = may_found_after(id, join) || is_first_node;
    if (status_ == SeedStatus::accepted) return;
    if (is_first_node && status_ != SeedStatus::founder) warn_of_missing_ports(summary, swim_.state().log);
    status_ = may_found && !is_canceled ? SeedStatus::founder : SeedStatus::unanswered;
}

// Records the addresses that the failed join has dialed. Returns whether one of its addresses is
// ours, and all have now failed after `founding_delay`. That can take several joins, because hosts
// that are down may use up the time of one.
bool SeedPolicy::may_found_after(JoinId id, const RunningJoin& join) {
    constexpr std::size_t addresses_max = 16'384;  // a host name may have new addresses each time
    if (failed_in_.size() > addresses_max) failed_in_.clear();
    bool is_seed = false;
    bool have_all_failed = true;
    for (const auto& [address, attempt] : join.addresses()) {
        if (attempt.progress() != JoinProgress::waiting) failed_in_[address] = id;
        is_seed |= attempt.is_ours();
        have_all_failed &= rank(JoinKind::alone, address) > last_delayed_;
    }
    return is_seed && have_all_failed;
}

JoinId SeedPolicy::rank(JoinKind kind, const SocketAddress& address) const {
    const auto found = kind == JoinKind::alone ? failed_in_.find(address) : failed_in_.end();
    return found == failed_in_.end() ? JoinId{} : found->second;
}

ReadyFacts SeedPolicy::ready_facts() const {
    MEMBERLIST_ASSERT(status_ != SeedStatus::doubted);
    const SeedStatus status = is_refused_ ? std::max(status_, SeedStatus::doubted) : status_;
    return {.seed_status = status, .rejections = rejections_};
}

}  // namespace memberlist::endpoint
