#include "serf/own_joins.hpp"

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

std::string seed_of(const CoreConfig& config, const std::string& name, const std::string& address) {
    return config.requires_node_names ? name + '/' + address : address;
}

void start_own_join(const Memberlist& node, std::vector<std::string> seeds, Completion<JoinSummary> done) {
    const JoinHooks none{.before = [] { return Result<void>(); }, .after = nullptr};
    start_join_for_layer(node, std::move(seeds), no_timeout, none, std::move(done));
}

void ask_claimant(const std::shared_ptr<RunningSerf>& serf, const Member& claimant) {
    const auto on_joined = [serf, claimant](std::error_code, const JoinSummary& answer) {
        end_dispute(*serf, claimant, answer);
    };
    const auto on_pinged = [serf, address = claimant.address, on_joined](std::error_code error, Duration) {
        if (error) return;
        start_own_join(serf->node(), {seed_of(serf->config(), serf->config().name, address.to_string())},
                       on_joined);
    };
    Node node{.name = serf->config().name, .address = claimant.address, .meta = {}, .versions = {}};
    serf->node().start_ping(std::move(node), no_timeout, {.over_stream = true}, on_pinged);
}

}  // namespace memberlist::serf
