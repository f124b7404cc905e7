#include "endpoint/join/ready_rule.hpp"

namespace memberlist::endpoint {

// A seed that is down must not hold up the start for long. A seed that has accepted the
// connection still needs a few round trips, perhaps to another zone.
Duration wait_for(OpenSeed seed, Duration probe_timeout) {
    switch (seed) {
        case OpenSeed::none: break;
        case OpenSeed::any: return probe_timeout;
        case OpenSeed::connected_stranger: return 4 * probe_timeout;
    }
    return Duration::zero();
}

ReadyVerdict decide_ready(const ReadyFacts& facts, Duration probe_timeout) {
    // A seed tells us its members before it decides about us.
    if (facts.seed_status == SeedStatus::doubted) return ReadyVerdict::not_joined;
    // Nodes with the same wrong key accept each other, so being accepted is not enough. But a
    // single seed with a wrong key must not keep a larger cluster from becoming ready.
    if (facts.rejections.refusals >= facts.members) return ReadyVerdict::outvoted;
    // The first seed to answer may be another newcomer that knows nobody.
    if (facts.since_first_dial.value_or(Duration::zero()) < wait_for(facts.open_seed, probe_timeout))
        return ReadyVerdict::awaits_seeds;
    if (facts.seed_status == SeedStatus::accepted) return ReadyVerdict::ready;
    // Gossip that was meant for our previous process names only single members. But it shows that a
    // cluster exists, so we must not found one.
    if (facts.members > 1)
        return facts.has_member_list ? ReadyVerdict::ready : ReadyVerdict::needs_member_list;
    const bool is_founder = facts.seed_status == SeedStatus::founder;
    if (!is_founder && !facts.rejections.are_we_seed) return ReadyVerdict::not_joined;
    // A node with another label hangs up, and so does a proxy whose node is down. If a hang-up
    // kept every seed from founding, a cluster behind proxies could never start, so the first seed
    // is exempt. A reset by the network looks like a hang-up, too. The first seed may then found a
    // cluster beside a running one, and the two clusters merge at its next attempt to join.
    const bool may_found = !facts.rejections.has_hang_up || facts.rejections.are_we_first_seed;
    // This verdict does not wait for the end of Config::founding_delay, because it names the cause.
    if (!may_found) return ReadyVerdict::may_not_found;
    return is_founder ? ReadyVerdict::ready : ReadyVerdict::not_joined;
}

}  // namespace memberlist::endpoint
