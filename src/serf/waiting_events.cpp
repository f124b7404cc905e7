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

// Sends as many events as our state can hold, and gives that state to the members.
Result<void> hand_over_state(Serf& node, const std::vector<std::string>& heirs, Duration timeout) {
    RunningSerf& serf = RunningSerf::of(node);
    const LamportTime state_time = serf.with_core([](Core& core, TimePoint now) {
        core.release_for_hand_over(now);
        return core.context().event_clock.now();
    });
    if (const auto joined = node.join(heirs, timeout); !joined) return joined.error();
    serf.with_core([state_time](Core& core, TimePoint) { core.on_handed_over(state_time); });
    return {};
}

}  // namespace

Result<void> hand_over_waiting_events(Serf& node) {
    RunningSerf& serf = RunningSerf::of(node);
    if (!serf.look([](const Core& core) { return core.is_sole_holder_of_events(); })) return {};
    const std::vector<std::string> heirs = event_heirs(serf.node(), serf.config());
    if (heirs.empty()) return {};
    const TimePoint end = serf.node().now() + serf.config().broadcast_timeout;
    if (auto first = hand_over_state(node, heirs, serf.config().broadcast_timeout); !first) return first;
    // Old events that nobody had confirmed took room in the first state, and now do not.
    const Duration time_left = end - serf.node().now();
    const bool has_more = serf.look([](const Core& core) { return core.unsent_events() > 0; });
    return has_more && time_left > Duration::zero() ? hand_over_state(node, heirs, time_left)
                                                    : Result<void>();
}

}  // namespace memberlist::serf
