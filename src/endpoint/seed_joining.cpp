#include "endpoint/seed_joining.hpp"

#include <algorithm>
#include <utility>

#include "endpoint/operation.hpp"

namespace memberlist::endpoint {

void SeedJoining::start(TimePoint now) {
    if (!config_.seeds.empty() || retries_for_application()) next_ = now;
}

bool SeedJoining::retries_for_application() const { return config_.swim.heal_interval > Duration::zero(); }

void SeedJoining::on_deadline(OperationContext& context) {
    if (!next_ || context.now < *next_) return;
    const core::NodeContext& node = context.swim.state();
    if (node.is_leaving || !context.joins.empty()) {
        next_ = context.now + first_pause;
    } else if (!node.has_company() || context.joins.is_refused()) {
        join_because_alone(context);
    } else {
        rejoin_seeds(context);
    }
}

void SeedJoining::join_because_alone(OperationContext& context) {
    if (std::exchange(seed_rejoin_due_, std::nullopt)) pause_ = first_pause;  // we had company
    next_ = context.now + about(pause_);
    pause_ = std::min(2 * pause_, longest_pause);
    std::vector<std::string> seeds = config_.seeds;
    if (retries_for_application()) {
        for (std::string& name : context.seeds.proven_names()) {
            if (std::find(seeds.begin(), seeds.end(), name) == seeds.end()) seeds.push_back(std::move(name));
        }
    }
    join_in_background(context, JoinKind::alone, seeds, 0);
}

// At first often: nodes that start together often begin as several groups, and a peer that has
// forgotten a node of our name takes us in only later.
void SeedJoining::rejoin_seeds(OperationContext& context) {
    next_ = context.now + longest_pause;  // we may be alone by then
    if (config_.seed_rejoin_interval == Duration::zero()) {
        pause_ = first_pause;  // for when we are alone again
        return;
    }
    if (context.now >= seed_rejoin_due_.value_or(context.now)) {
        // Behind a load balancer, each check costs a seed a join, so the members take turns.
        const std::size_t members = context.swim.state().members.live_count();
        const bool is_our_turn = pause_ < config_.seed_rejoin_interval ||
                                 !context.joins.was_rejoin_futile() ||
                                 rng_.below(members) < checks_per_interval;
        pause_ = std::min(2 * pause_, config_.seed_rejoin_interval);
        seed_rejoin_due_ = context.now + about(pause_);
        if (is_our_turn) join_in_background(context, JoinKind::seed_rejoin, config_.seeds, rng_.next());
    }
    next_ = std::min(*next_, *seed_rejoin_due_);
}

Duration SeedJoining::about(Duration pause) { return pause * 3 / 4 + rng_.below(pause / 2); }

}  // namespace memberlist::endpoint
