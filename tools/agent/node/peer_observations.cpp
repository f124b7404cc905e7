#include "agent/node/peer_observations.hpp"

#include <algorithm>

#include "agent/node/reachability_answers.hpp"

namespace memberlist::agent {

namespace {

constexpr std::size_t departures_max = 1000;
constexpr std::chrono::hours departure_age_max{1};

}  // namespace

void PeerObservations::on_event(const Event& event) {
    if (const auto* left = std::get_if<NodeLeft>(&event)) note_departure(left->node);
    if (const auto* joined = std::get_if<NodeJoined>(&event)) note_return(joined->node.name);
}

void PeerObservations::on_event(const serf::Event& event) {
    const auto* changed = std::get_if<serf::MemberEvent>(&event);
    if (changed == nullptr) return;
    for (const serf::Member& member : changed->members) {
        const bool has_gone =
            changed->change == serf::MemberChange::failed || changed->change == serf::MemberChange::leave;
        Node node = node_of(member);
        node.state = changed->change == serf::MemberChange::failed ? NodeState::dead : NodeState::left;
        has_gone ? note_departure(std::move(node)) : note_return(member.name);
    }
}

void PeerObservations::on_ping_complete(const Node& peer, Duration round_trip, BytesView) {
    // Ignore an answer that arrives after the member has gone.
    if (peer.state == NodeState::dead || peer.state == NodeState::left) return;
    const std::lock_guard lock(mutex_);
    round_trips_.insert_or_assign(peer.name, round_trip);
}

void PeerObservations::on_removed(std::string_view name) {
    const std::lock_guard lock(mutex_);
    for (Departure& departure : departures_) {
        if (departure.node.name != name) continue;
        departure.node.state = NodeState::left;
        departure.time = std::chrono::system_clock::now();
    }
}

std::optional<Duration> PeerObservations::round_trip(std::string_view name) const {
    const std::lock_guard lock(mutex_);
    const auto found = round_trips_.find(name);
    return found == round_trips_.end() ? std::nullopt : std::optional(found->second);
}

std::vector<PeerObservations::Departure> PeerObservations::departures() const {
    const auto oldest = std::chrono::system_clock::now() - departure_age_max;
    std::vector<Departure> recent;
    const std::lock_guard lock(mutex_);
    std::copy_if(departures_.begin(), departures_.end(), std::back_inserter(recent),
                 [&](const Departure& departure) { return departure.time >= oldest; });
    return recent;
}

void PeerObservations::note_departure(Node node) {
    // Remove any earlier departure: a failed member may later be declared to have left.
    note_return(node.name);
    const std::lock_guard lock(mutex_);
    round_trips_.erase(node.name);
    departures_.push_back({std::move(node), std::chrono::system_clock::now()});
    if (departures_.size() > departures_max) departures_.pop_front();
}

void PeerObservations::note_return(std::string_view name) {
    const std::lock_guard lock(mutex_);
    std::erase_if(departures_, [&](const Departure& departure) { return departure.node.name == name; });
}

}  // namespace memberlist::agent
