#include "core/gossip/hand_over.hpp"

#include <algorithm>

namespace memberlist::core {

// Before we leave, we give the application's state to a few members, the heirs. A silent heir must
// not make the leave time out, so we set aside the time that the leave's gossip needs. We set aside
// at least half of `time_left`, because the leave's streams may have to carry the state after all.
// If the time is too short for the gossip anyway, the hand-over still gets a tenth, which suffices
// for nearby heirs.
Duration time_for_hand_over(const NodeContext& node, Duration time_left) {
    const SwimConfig& config = node.config;
    const std::size_t peers = std::max<std::size_t>(node.members.live_count(), 2) - 1;
    const std::size_t packets_per_tick = std::clamp<std::size_t>(config.gossip_nodes, 1, peers);
    const std::size_t packets = retransmit_limit(config.retransmit_mult, node.members.size());
    const auto ticks = static_cast<Duration::rep>((packets + packets_per_tick - 1) / packets_per_tick);
    return std::clamp(time_left - ticks * config.gossip_interval, time_left / 10, time_left / 2);
}

void HandOver::start(TimePoint now, OpId operation, Effects& out) {
    operations_.push_back(operation);
    const bool is_first = heirs_.empty() && !context_.is_leaving;
    const bool is_silent = context_.own_name.belongs_to_another(now, context_.config.probe_interval);
    const bool has_receivers = context_.config.leave_streams > 0 && context_.has_peers();
    if (is_first && !is_silent && has_receivers && !context_.policy.state_explains_leaves && is_owed())
        ping_heirs(now, operation, out);
    finish_if_settled(out);
}

void HandOver::ping_heirs(TimePoint now, OpId operation, Effects& out) {
    // A stream needs two round trips. The third is for a lost segment.
    const TimePoint deadline = now + 3 * context_.config.probe_timeout;
    may_be_heir_ = false;
    context_.timers.schedule(now + context_.config.probe_timeout,
                             {TimerKind::heirs_overdue, static_cast<std::uint64_t>(operation)});
    for (const MemberId id : pick_receivers()) {
        const Member& member = context_.members[id];
        const std::string name(member.name());
        const std::uint32_t seq_no = context_.next_seq_no();
        heirs_.push_back({{member.address(), name, PushPullPurpose::hand_over, operation}, seq_no});
        out.push(StartStreamPing{member.address(), name, seq_no, deadline, true});
    }
}

void HandOver::on_ping_over(std::uint32_t seq_no, bool is_answered, Effects& out) {
    const auto heir = std::ranges::find(heirs_, seq_no, &Heir::seq_no);
    if (heir == heirs_.end() || !heir->owes_ack()) return;
    MEMBERLIST_ASSERT(!context_.is_leaving);
    if (is_answered) out.push(StartPushPull(heir->stream));
    heir->phase = is_answered ? Phase::receiving : Phase::failed;
    finish_if_settled(out);
}

void HandOver::on_pings_overdue(OpId operation, Effects& out) {
    for (Heir& heir : heirs_) {
        if (heir.stream.operation == operation && heir.phase == Phase::pinged) heir.phase = Phase::overdue;
    }
    finish_if_settled(out);
}

void HandOver::on_stream_over(const StartPushPull& stream, bool is_merged, Effects& out) {
    for (Heir& heir : heirs_) {
        if (heir.stream.operation == stream.operation && heir.stream.name == stream.name)
            heir.phase = is_merged ? Phase::merged : Phase::failed;
    }
    finish_if_settled(out);
}

// Ends the hand-over unless we still wait for an heir, a member chosen to get the application's
// state. An heir whose ack is overdue may be on a host that has vanished. Waiting for it delays the
// leave, so we wait only while the state could otherwise be lost: while no heir has merged it, or
// if members that leave together may have merged only each other's states.
void HandOver::finish_if_settled(Effects& out) {
    const bool is_state_safe = has_heir(Phase::merged) && !may_be_heir_;
    const bool needs_overdue_heir = has_heir(Phase::overdue) && !is_state_safe;
    if (!has_heir(Phase::pinged) && !has_heir(Phase::receiving) && !needs_overdue_heir) finish(out);
}

void HandOver::finish(Effects& out) {
    if (operations_.empty()) return;
    // Allocate first, so that no result is lost if memory runs out.
    out.make_room(operations_.size());
    for (Heir& heir : heirs_) {
        if (heir.owes_ack()) heir.phase = Phase::failed;
    }
    for (const OpId operation : operations_) out.push(Finish{operation, {}});
    operations_.clear();
}

void HandOver::cancel(OpId operation, Effects& out) {
    if (std::ranges::find(operations_, operation) != operations_.end()) finish(out);
}

void HandOver::on_return() { heirs_.clear(); }

// Picks alive members. If the application's state has to go with the leave, a member that start()
// chose to get the state qualifies even as a suspect: it may have become one while we waited for
// it, and may be our only peer.
std::vector<MemberId> HandOver::pick_receivers() {
    const auto may_receive = [&](const Member& member) {
        const auto is_it = [&](const Heir& heir) { return heir.stream.name == member.name(); };
        return context_.is_alive_peer(member) || (goes_with_leave() && std::ranges::any_of(heirs_, is_it));
    };
    std::vector<MemberId> receivers;
    pick_random(context_.members, context_.members.live(), context_.config.leave_streams, context_.rng,
                may_receive, receivers);
    return receivers;
}

bool HandOver::goes_with_leave() const {
    if (context_.policy.state_explains_leaves) return true;
    // If the state is already on its way to a member, a second copy would only slow it down.
    return context_.config.leave_hands_over_state && !has_heir(Phase::receiving) && !has_heir(Phase::merged);
}

bool HandOver::is_owed() const {
    if (!context_.config.leave_hands_over_state || !goes_with_leave()) return false;
    if (const auto is_worth_it = context_.layer->has_state_to_hand_over()) return *is_worth_it;
    Delegate* const application = context_.questions.delegate;
    return application != nullptr && !application->local_state(false).empty();
}

bool HandOver::has_heir(Phase phase) const {
    return std::ranges::find(heirs_, phase, &Heir::phase) != heirs_.end();
}

}  // namespace memberlist::core
