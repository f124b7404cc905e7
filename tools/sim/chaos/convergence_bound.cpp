#include "sim/chaos/convergence_bound.hpp"

#include <algorithm>
#include <cmath>

#include "core/state/suspicion.hpp"
#include "core/sync/push_pull.hpp"

namespace memberlist::sim {

namespace {

// Anything left to chance may fail in one run of a billion.
constexpr double certainty = 20.7;  // ln(1e9)

Duration times(Duration interval, double count) {
    return interval * static_cast<Duration::rep>(std::ceil(count));
}

}  // namespace

// Each observer probes each name within two rounds. A probe takes one interval, or up to
// `awareness` intervals while the observer's health is reduced. Two rounds contain at most 2 * gone
// probes of dead nodes. Each may be slow itself, and costs up to `indirect_checks` points of
// health; each lost point slows one later probe, and up to `awareness` points may have been lost
// before. Then comes the longest suspicion, which nobody confirms.
Duration detection_bound(const CalmFacts& facts) {
    const core::SwimConfig& swim = facts.swim;
    const auto nodes = static_cast<double>(facts.nodes);
    const auto gone = static_cast<double>(facts.gone);
    const double awareness = swim.awareness_max_multiplier;
    const double slow_rounds = awareness * (2 * gone * (1 + swim.indirect_checks) + awareness);
    const auto suspicion = core::suspicion_timeouts(swim.suspicion_mult, swim.suspicion_max_timeout_mult,
                                                    facts.nodes, swim.probe_interval);
    const int extension = swim.extend_suspicions_on_loss ? 2 : 1;
    return times(swim.probe_interval, slow_rounds + 2 * nodes) + extension * suspicion.max;
}

// Adds up everything that, in the worst case, has to happen in sequence.
Duration convergence_bound(const CalmFacts& facts) {
    const core::SwimConfig& swim = facts.swim;
    const auto nodes = static_cast<double>(std::max<std::size_t>(2, facts.nodes));
    // Each attempt goes to one of the first two nodes with a probability of at least a half.
    const Duration join = times(facts.join_interval, certainty / std::log(2)) + 3 * facts.stream_timeout;
    // A name is accepted at another address only once its member has been forgotten, which happens
    // at the end of a round.
    const Duration forget = swim.gossip_to_the_dead_time + times(swim.probe_interval, 2 * nodes);
    // On average, two nodes try each lost member per interval, so nobody does in m intervals with a
    // chance of e^-2m. m = (certainty + ln nodes) / 2 covers all names; we allow twice that, and
    // two more. An attempt at a machine that is off delays the next by a stream timeout. Pauses
    // between attempts last at most a twentieth of the time since the loss. With up to 1,000 names
    // there are at most 13, and 1.05^13 < 2, so together they are shorter than the chaos.
    const Duration heal =
        facts.chaos + times(swim.heal_interval + facts.stream_timeout, 2 + (certainty + std::log(nodes)));
    const Duration exchange = swim.push_pull_interval * core::push_pull_scale(facts.nodes);
    // Push/pulls at least double the nodes that know some news until half do, and then square the
    // share that does not. Twice that allows for bad luck.
    const Duration spread = times(exchange, 2 * (std::log2(nodes) + 6));
    // A node that has joined others who lost the cluster finds it when it next checks its seeds.
    // Each pause between two checks varies by a quarter.
    const Duration seed_rejoin = facts.seed_rejoin_interval * 5 / 4 + facts.stream_timeout;
    Duration sum = join + seed_rejoin + detection_bound(facts) + forget + heal + spread;
    // If the same incarnation was announced with different content, the last node with the wrong
    // version has to exchange push/pulls with the member itself, which it does every
    // (nodes - 1) / 2 intervals on average.
    if (!swim.corrects_the_outdated)
        sum += times(exchange, 1 + (nodes - 1) / 2 * (certainty + std::log(nodes)));
    return sum + sum / 1'000'000 * facts.skew_ppm;
}

Duration drain_bound(const CalmFacts& facts) {
    const core::SwimConfig& swim = facts.swim;
    const Duration sum = 4 * facts.stream_timeout + (swim.awareness_max_multiplier + 1) * swim.probe_interval;
    return sum + sum / 1'000'000 * facts.skew_ppm;
}

}  // namespace memberlist::sim
