#include "sim/chaos/convergence_bound.hpp"

#include <algorithm>
#include <cmath>

#include "core/state/suspicion.hpp"
#include "core/sync/push_pull.hpp"

namespace memberlist::sim {

namespace {

// Where a bound depends on chance, it is chosen so that one simulation in a billion exceeds it.
constexpr double certainty = 20.7;  // ln(1e9)

Duration times(Duration interval, double count) {
    return interval * static_cast<Duration::rep>(std::ceil(count));
}

}  // namespace

// Each node probes each member within two passes over its member list. A probe takes one interval,
// or up to `awareness` intervals while the prober's health score is bad. Two passes contain at most
// 2 * gone probes of dead nodes. Each of these may be slow itself, and costs up to
// `indirect_checks` points of health; each lost point slows one later probe, and up to `awareness`
// points may have been lost before. After the failed probe comes the longest suspicion timeout,
// which applies if no other node confirms the suspicion.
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
    // Each join attempt goes to one of the first two nodes, which never restart, with a probability
    // of at least a half.
    const Duration join = times(facts.join_interval, certainty / std::log(2)) + 3 * facts.stream_timeout;
    // A member that has moved is accepted at its new address only once its old record has been
    // forgotten, which happens at the end of a probe round.
    const Duration forget = swim.gossip_to_the_dead_time + times(swim.probe_interval, 2 * nodes);
    // Partition healing: on average, two nodes dial each lost member per heal interval, so the
    // chance that nobody does in m intervals is e^-2m. m = (certainty + ln nodes) / 2 covers all
    // members; we allow twice that, and two more. An attempt at a machine that is off delays the
    // next attempt by a stream timeout. A pause between attempts lasts at most a twentieth of the
    // time since the member was lost. With up to 1,000 members there are at most 13 pauses, and
    // 1.05^13 < 2, so together they are shorter than the phase with faults, `facts.chaos`.
    const Duration heal =
        facts.chaos + times(swim.heal_interval + facts.stream_timeout, 2 + (certainty + std::log(nodes)));
    const Duration exchange = swim.push_pull_interval * core::push_pull_scale(facts.nodes);
    // Each push/pull interval at least doubles the number of nodes that know of a change, until
    // half of them do. From then on, it squares the share that does not know. We allow twice that
    // many intervals, for bad luck.
    const Duration spread = times(exchange, 2 * (std::log2(nodes) + 6));
    // A node may have joined a group of nodes that is cut off from the main cluster. It finds the
    // main cluster when it next dials its seeds. The pause between two such checks varies by a
    // quarter.
    const Duration seed_rejoin = facts.seed_rejoin_interval * 5 / 4 + facts.stream_timeout;
    Duration sum = join + seed_rejoin + detection_bound(facts) + forget + heal + spread;
    // Without corrections: if a member announced different contents under the same incarnation, the
    // last node with the wrong contents needs a push/pull with that member itself. On average, one
    // happens every (nodes - 1) / 2 intervals.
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
