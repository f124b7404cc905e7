#include "endpoint/seed_guard.hpp"

#include <algorithm>
#include <utility>

#include "endpoint/seed.hpp"

namespace memberlist::endpoint {

namespace {

std::optional<SocketAddress> literal_of(const std::string& text, const EndpointConfig& config) {
    const auto seed = Seed::parse(text, config.swim.default_port);
    const auto literal = seed ? seed->literal_address() : seed.error();
    return literal ? *literal : std::nullopt;
}

}  // namespace

SeedGuard::SeedGuard(const EndpointConfig& config, const core::NodeContext& node)
    : config_(config), node_(node) {
    for (const std::string& seed : config.seeds) {
        if (const auto address = literal_of(seed, config)) seeds_.try_emplace(*address);
    }
}

void SeedGuard::on_reached(const std::string& seed) {
    if (std::ranges::find(config_.seeds, seed) == config_.seeds.end()) return;
    has_reached_a_seed_ = true;
    if (const auto address = literal_of(seed, config_)) seeds_[*address].is_reached = true;
}

void SeedGuard::on_event(const Event& event) {
    if (const auto* const left = std::get_if<NodeLeft>(&event)) on_member_gone(left->node.address);
    if (const auto* const lost = std::get_if<NodeUnreachable>(&event)) on_member_gone(lost->node.address);
}

// A seed may advertise another address than the one that we dial, so any member may have been the
// one that we reached.
void SeedGuard::on_member_gone(const SocketAddress& address) {
    for (auto& [seed, history] : seeds_) {
        if (seed == address) history = {.is_reached = true, .settled = {}};
        history.may_be_reused = history.is_reached;
        has_reached_a_seed_ = has_reached_a_seed_ || history.is_reached;
    }
}

bool SeedGuard::needs_look(const SocketAddress& address) const {
    const auto found = seeds_.find(address);
    return found != seeds_.end() && found->second.may_be_reused;
}

Result<void> SeedGuard::judge(TimePoint now, const SocketAddress& address, core::LookVerdict verdict,
                              const core::ClusterCheck& check) {
    History& history = seeds_.at(address);
    const auto settled = std::exchange(history.settled, std::nullopt);
    if (verdict == core::LookVerdict::ours) return {};
    if (!check.is_peer_alone() && check.would_make_us_a_bridge()) {
        Error error = core::staying_apart_from(address);
        // A node that is alone logs the failure of the whole join, and healing has its own line.
        const bool is_for_healing = verdict == core::LookVerdict::ambiguous &&
                                    std::ranges::any_of(node_.lost.all(), [&](const core::LostMember& lost) {
                                        return lost.has_answered && lost.address == address;
                                    });
        if (node_.has_company() && !is_for_healing && !std::exchange(history.is_logged, true))
            node_.log.warn("not joining the seed {address}: {error}",
                           {{"address", address}, {"error", error}});
        return error;
    }
    if (settled && now >= *settled) return {};
    history.settled = settled.value_or(now + core::settling_time);
    second_look_ = std::min(*history.settled, second_look_.value_or(TimePoint::max()));
    return Error{Errc::refused_by_policy, "it may be in another cluster, so this node looks again first"};
}

bool SeedGuard::take_second_look(TimePoint now) {
    if (!second_look_ || now < *second_look_) return false;
    second_look_.reset();
    return true;
}

}  // namespace memberlist::endpoint
