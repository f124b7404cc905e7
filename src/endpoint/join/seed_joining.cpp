#include "endpoint/join/seed_joining.hpp"

#include <algorithm>
#include <utility>

#include "base/backoff.hpp"
#include "endpoint/operation.hpp"

namespace memberlist::endpoint {

namespace {

std::optional<SocketAddress> literal_of(const std::string& text, const EndpointConfig& config) {
    const auto seed = Seed::parse(text, config.swim.default_port);
    const auto literal = seed ? seed->literal_address() : seed.error();
    return literal ? *literal : std::nullopt;
}

}  // namespace

SeedJoining::SeedJoining(const EndpointConfig& config, core::Reconnector& reconnector, Rng rng)
    : config_(config), reconnector_(reconnector), rng_(rng) {
    for (const std::string& seed : config.seeds) {
        if (const auto address = literal_of(seed, config)) reconnector.seeds().add(*address);
    }
}

void SeedJoining::on_reached(const std::string& seed) {
    if (std::ranges::find(config_.seeds, seed) == config_.seeds.end()) return;
    if (const auto address = literal_of(seed, config_)) return reconnector_.seeds().on_reached(*address);
    has_reached_a_host_name_ = true;
}

void SeedJoining::on_event(const Event& event) {
    core::SeedAddresses& seeds = reconnector_.seeds();
    if (const auto* const left = std::get_if<NodeLeft>(&event)) seeds.on_member_gone(left->node.address);
    if (const auto* const lost = std::get_if<NodeUnreachable>(&event))
        seeds.on_member_gone(lost->node.address);
}

void SeedJoining::start(TimePoint now) {
    if (!config_.seeds.empty() || retries_for_application()) next_ = now;
}

bool SeedJoining::retries_for_application() const { return config_.swim.heal_interval > Duration::zero(); }

bool SeedJoining::joins_only_once() const {
    return config_.seed_rejoin_interval == Duration::zero() && !retries_for_application();
}

std::optional<TimePoint> SeedJoining::next_deadline() const {
    if (!next_) return std::nullopt;
    return std::min(*next_, reconnector_.next_seed_look().value_or(*next_));
}

void SeedJoining::on_deadline(OperationContext& context) {
    if (reconnector_.take_seed_look(context.now)) {
        is_second_look_due_ = true;
        next_ = context.now;
    }
    if (!next_ || context.now < *next_) return;
    const core::NodeContext& node = context.swim.state();
    // Gossip for our last run can give us company before we have asked anybody for the member list.
    const bool needs_first_join =
        !config_.seeds.empty() && context.joins.seed_status() == SeedStatus::untried;
    const bool is_outvoted = context.readiness.verdict() == ReadyVerdict::outvoted;
    if (!needs_first_join && !is_outvoted && joins_only_once() &&
        (has_reached_a_host_name_ || reconnector_.seeds().has_reached_any())) {
        next_.reset();
    } else if (node.is_leaving || !context.joins.empty()) {
        next_ = context.now + first_pause;
    } else if (!node.has_peers() || context.joins.is_refused() || needs_first_join || is_outvoted) {
        join_because_alone(context);
    } else {
        rejoin_seeds(context);
    }
}

void SeedJoining::join_because_alone(OperationContext& context) {
    if (std::exchange(seed_rejoin_due_, std::nullopt)) attempts_ = 0;  // we had company
    if (attempts_ == 0) alone_since_ = context.now;
    is_second_look_due_ = false;
    const Duration pause = Backoff{first_pause, longest_pause}.after(attempts_ + 1);
    if (pause < longest_pause) ++attempts_;
    next_ = context.now + jittered(pause, rng_);
    const TimePoint end_of_delay = alone_since_ + config_.founding_delay;
    // In an ordered start, the next seed starts only once the delay has ended.
    const JoinPlan plan{.kind = JoinKind::alone,
                        .delays_founding = context.now < end_of_delay,
                        .expects_closed_ports = context.now < end_of_delay + together};
    if (plan.delays_founding) next_ = std::min(*next_, end_of_delay);
    std::vector<std::string> seeds = config_.seeds;
    if (retries_for_application()) {
        for (std::string& name : context.seeds.proven_names()) {
            if (std::find(seeds.begin(), seeds.end(), name) == seeds.end()) seeds.push_back(std::move(name));
        }
    }
    join_in_background(context, plan, seeds);
}

// At first often: nodes that start together often begin as several groups, and a peer that has
// forgotten a node of our name takes us in only later.
void SeedJoining::rejoin_seeds(OperationContext& context) {
    next_ = context.now + longest_pause;  // we may be alone by then
    const Duration interval = joins_only_once() ? longest_pause : config_.seed_rejoin_interval;
    const bool is_second_look = std::exchange(is_second_look_due_, false);
    if (interval == Duration::zero()) {
        attempts_ = 0;  // for when we are alone again
        return;
    }
    if (is_second_look || context.now >= seed_rejoin_due_.value_or(context.now)) {
        // Each check costs a stranger, or a seed behind a load balancer, a push/pull. So the
        // members take turns.
        const std::size_t members = context.swim.state().members.live_count();
        const Backoff pauses{first_pause, interval};
        const bool is_our_turn = is_second_look || pauses.after(attempts_ + 1) < interval ||
                                 !context.joins.was_rejoin_futile() ||
                                 rng_.below(members) < checks_per_interval;
        seed_rejoin_due_ = context.now + jittered(pauses.after(++attempts_ + 1), rng_);
        if (is_our_turn)
            join_in_background(context, {.kind = JoinKind::seed_rejoin, .turn = rng_.next()}, config_.seeds);
    }
    next_ = std::min(*next_, *seed_rejoin_due_);
}

}  // namespace memberlist::endpoint
