#include "endpoint/join/ready_rule.hpp"

namespace memberlist::endpoint {

// A seed that is down must not hold up the start for long. One that has accepted the connection
// still needs a few round trips, perhaps to another zone.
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
    // Nodes with a wrong key accept each other. But one such seed must not keep all others out.
    if (facts.rejections.refusals >= facts.members) return ReadyVerdict::outvoted;
    // The first seed to answer may be another newcomer that knows nobody.
    if (facts.since_first_dial.value_or(Duration::zero()) < wait_for(facts.open_seed, probe_timeout))
        return ReadyVerdict::awaits_seeds;
    if (facts.seed_status == SeedStatus::accepted) return ReadyVerdict::ready;
    // Gossip for our last run names single members. It also shows that there is a cluster.
    if (facts.members > 1)
        return facts.has_member_list ? ReadyVerdict::ready : ReadyVerdict::needs_member_list;
    if (facts.seed_status != SeedStatus::founder) return ReadyVerdict::not_joined;
    // A node with another label hangs up, and so does a proxy whose node is down. If that forbade
    // all seeds to found, a cluster behind proxies could never start.
    // A reset by the network looks the same, so the first seed may found a cluster beside a running
    // one. The two merge at its next attempt.
    const bool may_found = !facts.rejections.has_hang_up || facts.rejections.are_we_first_seed;
    return may_found ? ReadyVerdict::ready : ReadyVerdict::may_not_found;
}

}  // namespace memberlist::endpoint
