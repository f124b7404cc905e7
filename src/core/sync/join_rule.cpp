#include "core/sync/join_rule.hpp"

namespace memberlist::core {

namespace {

// Whether other members of our cluster could follow us into the node's cluster, and so merge the
// two. A failed member whose address the node lists is in the node's cluster already, or has been
// replaced. Any other failed member may be behind a partition. We give such members up only for a
// cluster that has some of our members, and only once we have stopped gossiping to them. Serf's
// members would go on dialing us, so without healing, that cluster must have one of the members
// that failed.
bool could_others_follow(const Findings& found, const OurSide& us) {
    if (us.has_peers || found.had_peers) return true;
    const bool is_familiar = us.heals ? !is_foreign(found.verdict) : found.lists_failed;
    return found.omits_failed && (!is_familiar || found.omits_recently_failed);
}

}  // namespace

JoinDecision decide_join(AddressOrigin origin, const Findings& found, const OurSide& us, AttemptStage stage) {
    using enum AddressOrigin;
    if (found.verdict == ClusterMatch::refused || found.verdict == ClusterMatch::no_answer)
        return JoinDecision::stay_apart;
    if (found.verdict == ClusterMatch::ours || us.trust == Trust::everywhere) return JoinDecision::join;
    const bool has_failed = origin == failed_member || origin == failed_in_snapshot || origin == failed_seed;
    const bool is_in_other_cluster = found.verdict == ClusterMatch::foreign_with_peers;
    if (has_failed && us.trust == Trust::failed_members && !is_in_other_cluster) return JoinDecision::join;

    const JoinDecision once_settled =
        stage == AttemptStage::settled ? JoinDecision::join : JoinDecision::look_again;
    // The operator has named this address, so we join unless that could merge two clusters.
    if (origin == failed_seed || origin == former_seed)
        return found.is_alone || !could_others_follow(found, us) ? once_settled : JoinDecision::stay_apart;

    // A node without peers may have just restarted in order to join another cluster, so we give it
    // time before we join it. But if we have just restarted, too, our whole cluster probably has,
    // and we join at once.
    const bool is_from_snapshot = origin != failed_member;
    if (found.verdict == ClusterMatch::alone)
        return is_from_snapshot && stage == AttemptStage::first_look ? JoinDecision::join : once_settled;

    // The node lists members that we do not know. We may join them only if we have restarted from a
    // snapshot and have no peers, because then we cannot know who has joined our cluster meanwhile.
    if (!is_from_snapshot || us.has_peers) return JoinDecision::stay_apart;
    if (found.verdict == ClusterMatch::ambiguous) return JoinDecision::join_in_doubt;
    // If we have no seeds either, we try once to join whoever is at a member's address, as Go
    // always does.
    if (!us.has_seeds && origin == alive_in_snapshot && stage == AttemptStage::second_look)
        return JoinDecision::join_as_last_resort;
    return JoinDecision::stay_apart;
}

}  // namespace memberlist::core
