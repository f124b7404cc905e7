#include "serf/own_push_pulls.hpp"

#include <utility>

namespace memberlist::serf {

namespace {

// Gives up our name, unless the join to the claimant has shown that the claimant is this very node,
// at another of its addresses.
void end_dispute(RunningSerf& serf, const Member& claimant, const JoinSummary& answer) {
    for (const SeedFailure& failure : answer.failures()) {
        if (failure.error.code == Errc::own_address) return;
    }
    serf.with_core([&](Core& core, TimePoint) { core.deliver(NameLost{claimant}); });
}

}  // namespace

void join_on_our_own(RunningSerf& serf, const std::vector<SnapshotMember>& members,
                     Completion<JoinSummary> done) {
    std::vector<std::string> seeds;
    seeds.reserve(members.size());
    for (const SnapshotMember& member : members)
        seeds.push_back((serf.config().requires_node_names ? member.name + '/' : "") + member.address);
    const JoinHooks none{.before = [] { return Result<void>(); }, .after = nullptr};
    start_join_for_layer(serf.node(), std::move(seeds), no_timeout, none, std::move(done));
}

void share_state(const std::shared_ptr<RunningSerf>& serf, const ShareState& round) {
    start_sharing(serf->node(), round.timeout, round.members_max, [serf](Reach reach) {
        serf->with_core([&](Core& core, TimePoint now) { core.on_shared(now, reach); });
    });
}

void ask_claimant(const std::shared_ptr<RunningSerf>& serf, const Member& claimant) {
    const auto on_joined = [serf, claimant](std::error_code, const JoinSummary& answer) {
        end_dispute(*serf, claimant, answer);
    };
    const auto on_pinged = [serf, address = claimant.address, on_joined](std::error_code error, Duration) {
        if (!error) join_on_our_own(*serf, {{serf->config().name, address.to_string()}}, on_joined);
    };
    Node node{.name = serf->config().name, .address = claimant.address, .meta = {}, .versions = {}};
    serf->node().start_ping(std::move(node), no_timeout, {.over_stream = true}, on_pinged);
}

}  // namespace memberlist::serf
