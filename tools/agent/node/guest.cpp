#include "agent/node/guest.hpp"

#include <chrono>
#include <utility>

#include "node_client/alertmanager.hpp"

namespace memberlist::agent {

bool Guest::should_relay(BytesView message) {
    const bool is_alertmanagers = tools::is_alertmanager_message(message);
    if (is_alertmanagers) on_alertmanager();
    if (relays_) return *relays_;
    // Tell the user once about --relay. The hint is conditional, because a packet does not show
    // whether its message is gossip or was sent to us directly.
    if (!is_in_alertmanager_ && !std::exchange(has_named_option_, true))
        log_.info(
            "application messages arrive in packets, and this agent does not pass them on; if the "
            "application gossips them, other members will miss some unless you use --relay true");
    return is_alertmanagers;
}

void Guest::on_state(BytesView state) {
    if (!is_in_alertmanager_ && tools::is_alertmanager_state(state)) on_alertmanager();
}

void Guest::on_event(const Memberlist& node, const Event& event) {
    if (!node_) node_ = node;
    // Look for Alertmanager's messages here, too: large ones come over TCP streams, which
    // should_relay() does not see.
    const auto* const message = std::get_if<UserMessage>(&event);
    if (message != nullptr && tools::is_alertmanager_message(message->payload)) on_alertmanager();
    if (is_in_alertmanager_ && std::holds_alternative<NodeJoined>(event)) check_name_soon(node);
    if (const auto* const joined = std::get_if<NodeJoined>(&event)) check_zone(joined->node);
    if (const auto* const updated = std::get_if<NodeUpdated>(&event)) check_zone(updated->node);
}

// Warns once if a member uses dskit's zone-aware routing. Its metadata then consists of a version
// byte, a role byte, a length byte and the zone's name.
void Guest::check_zone(const Node& member) {
    const Bytes& meta = member.meta;
    const bool has_zone =
        meta.size() > 3 && meta[0] == 1 && (meta[1] == 1 || meta[1] == 2) && meta[2] == meta.size() - 3;
    if (!has_transport_ || !has_zone || std::exchange(has_warned_of_zones_, true)) return;
    log_.warn(
        "{node} uses dskit's zone-aware routing, but this agent gossips with all zones, which multiplies the "
        "traffic between them; prefer looking with 'doctor' to joining",
        {{"node", member.name}});
}

std::string Guest::why_no_topics() const {
    if (!is_in_alertmanager_ || relays_ == false) return {};
    return "this agent sends nothing on topics in an Alertmanager cluster, because Alertmanager logs a "
           "warning for each such message; --relay false allows it";
}

void Guest::on_alertmanager() {
    if (!node_ || is_in_alertmanager_.exchange(true)) return;
    Memberlist& node = *node_;
    check_name_soon(node);
    if (relays_ == false) return;
    node.mute_topics();
    log_.info(
        "this is an Alertmanager cluster: relaying its gossip and sending nothing on topics; --relay false "
        "turns this off");
}

// Calls check_name() after a short delay, because the members of a join are reported one by one.
void Guest::check_name_soon(Memberlist node) {
    constexpr std::chrono::milliseconds delay{100};
    if (has_warned_of_name_ || std::exchange(is_name_check_due_, true)) return;
    node.start_timer(delay, [this, node](std::error_code error) {
        is_name_check_due_ = false;
        if (!error) check_name(node);
    });
}

// Warns if our name sorts before an Alertmanager's. An Alertmanager can be recognized only by its
// default name. If no member has such a name, any member may be an Alertmanager, except those whose
// name begins with "~", as this warning advises.
void Guest::check_name(const Memberlist& list) {
    std::string last_default;
    std::string last_chosen;
    for (const Node& member : list.members()) {  // sorted by name
        if (member.name == name_ || member.name.starts_with('~')) continue;
        (tools::is_default_alertmanager_name(member.name) ? last_default : last_chosen) = member.name;
    }
    const std::string& last = last_default.empty() ? last_chosen : last_default;
    if (name_ >= last) return;
    has_warned_of_name_ = true;
    log_.warn(
        "our name sorts before {node}, and an Alertmanager delays its notifications by 15 s for each member "
        "that sorts before it; use a name such as '{suggestion}'",
        {{"node", last}, {"suggestion", tools::name_sorting_after(last, name_)}});
}

}  // namespace memberlist::agent
