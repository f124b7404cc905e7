#include "serf/rpc/waiting_events.hpp"

#include <string>
#include <utility>
#include <vector>

#include "serf/running_serf.hpp"

namespace memberlist::serf {

namespace {

// Members do not gossip the events of a state on, so the others get them with later push/pulls.
constexpr std::size_t event_heirs_max = 16;

std::vector<std::string> event_heirs(const Memberlist& node, const CoreConfig& config) {
    std::vector<std::string> seeds;
    for (const Node& member : node.snapshot().copies()) {
        if (member.name == config.name || member.state != NodeState::alive) continue;
        seeds.push_back((config.requires_node_names ? member.name + '/' : "") + member.address.to_string());
        if (seeds.size() == event_heirs_max) break;
    }
    return seeds;
}

}  // namespace

Result<void> hand_over_waiting_events(Serf& node) {
    RunningSerf& serf = RunningSerf::of(node);
    if (serf.look([](const Core& core) { return core.unsent_events(); }) == 0) return {};
    std::vector<std::string> heirs = event_heirs(serf.node(), serf.config());
    if (heirs.empty()) return {};
    serf.with_core([](Core& core, TimePoint now) { core.release_for_hand_over(now); });
    const auto joined = node.join(std::move(heirs), serf.config().broadcast_timeout);
    return joined ? Result<void>() : joined.error();
}

}  // namespace memberlist::serf
