#include "core/gossip/hand_over.hpp"

#include <algorithm>
#include <iterator>

namespace memberlist::core {

// Before we leave, we give the application's state to a few members, the heirs. A silent heir must
// not make the leave time out, so we set aside the time that the leave's gossip needs. We set aside
// at least half of `time_left`, because the leave may need streams, and a backlog may follow it.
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
    if (is_first && !is_silent && has_receivers && !goes_with_leave() && has_state()) {
        may_be_heir_ = false;
        ask_more(now, out);
    }
    advance(now, out);
}

// Asks members, the keepers first, until Config::leave_streams of them have merged the state or are
// expected to.
void HandOver::ask_more(TimePoint now, Effects& out) {
    const auto is_expected = [](const Heir& heir) {
        return heir.phase != Phase::overdue && heir.phase != Phase::failed;
    };
    const auto expected = static_cast<std::size_t>(std::ranges::count_if(heirs_, is_expected));
    const std::size_t streams = context_.config.leave_streams;
    const std::size_t wanted = std::min(streams - std::min(expected, streams), heirs_max - heirs_.size());
    if (wanted == 0) return;
    const MemberTable& members = context_.members;
    std::vector<MemberId> unasked;
    std::ranges::copy_if(members.live(), std::back_inserter(unasked), [&](MemberId id) {
        return context_.is_alive_peer(members[id]) && !is_heir(members[id]);
    });
    context_.rng.shuffle(std::span(unasked));
    std::stable_partition(unasked.begin(), unasked.end(),
                          [&](MemberId id) { return members[id].keeps_state; });
    unasked.resize(std::min(unasked.size(), wanted));
    for (const MemberId id : unasked) ask(now, members[id], out);
}

void HandOver::ask(TimePoint now, const Member& member, Effects& out) {
    // A stream needs two round trips, and the third is for a lost segment. A keeper gets about as
    // long as a hand-over may last, because the leave fails without one.
    const TimePoint deadline = now + (member.keeps_state ? 20 : 3) * context_.config.probe_timeout;
    const std::string name(member.name());
    const std::uint32_t seq_no = context_.next_seq_no();
    context_.timers.schedule(now + context_.config.probe_timeout, {TimerKind::heir_overdue, seq_no});
    heirs_.push_back({{member.address(), name, PushPullPurpose::hand_over, operations_.front()}, seq_no});
    out.push(StartStreamPing{member.address(), name, seq_no, deadline, true});
}

void HandOver::on_ping_over(TimePoint now, std::uint32_t seq_no, bool is_answered, Effects& out) {
    const auto heir = std::ranges::find(heirs_, seq_no, &Heir::seq_no);
    if (heir == heirs_.end() || !heir->owes_ack()) return;
    MEMBERLIST_ASSERT(!context_.is_leaving);
    if (is_answered) out.push(StartPushPull(heir->stream));
    heir->phase = is_answered ? Phase::receiving : Phase::failed;
    advance(now, out);
}

void HandOver::on_ping_overdue(TimePoint now, std::uint32_t seq_no, Effects& out) {
    const auto heir = std::ranges::find(heirs_, seq_no, &Heir::seq_no);
    if (heir == heirs_.end() || heir->phase != Phase::pinged) return;
    heir->phase = Phase::overdue;
    advance(now, out);
}

void HandOver::on_answer(const StartPushPull& stream, bool has_state) {
    if (Heir* const heir = find(stream)) heir->has_state = has_state;
    if (const auto id = context_.members.find(stream.name)) context_.members[*id].keeps_state = has_state;
}

void HandOver::on_stream_over(TimePoint now, const StartPushPull& stream, bool is_complete, Effects& out) {
    if (Heir* const heir = find(stream))
        heir->phase = is_complete && heir->has_state ? Phase::merged : Phase::failed;
    advance(now, out);
}

// Ends the hand-over unless we still wait for an heir, a member chosen to get the application's
// state. An heir whose ack is overdue may be on a host that has vanished. Waiting for it delays the
// leave, so we wait, and ask others, only while the state could otherwise be lost: while no heir
// has merged it, or if members that leave together may have merged only each other's states.
void HandOver::advance(TimePoint now, Effects& out) {
    if (operations_.empty()) return;
    if (!heirs_.empty() && !context_.is_leaving && !is_state_safe()) ask_more(now, out);
    const bool needs_overdue_heir = has_heir(Phase::overdue) && !is_state_safe();
    if (!has_heir(Phase::pinged) && !has_heir(Phase::receiving) && !needs_overdue_heir) finish(out);
}

// A keeper that we have asked counts even as a suspect: it has become one while we waited for it,
// and may only have stalled.
bool HandOver::is_state_lost() const {
    if (heirs_.empty() || context_.is_leaving || has_heir(Phase::merged)) return false;
    return std::ranges::any_of(context_.members.live(), [&](MemberId id) {
        const Member& member = context_.members[id];
        return member.keeps_state && (context_.is_alive_peer(member) || is_heir(member));
    });
}

void HandOver::finish(Effects& out) {
    if (operations_.empty()) return;
    // Allocate first, so that no result is lost if memory runs out.
    out.make_room(operations_.size());
    for (Heir& heir : heirs_) {
        if (heir.owes_ack()) heir.phase = Phase::failed;
    }
    const std::error_code error = is_state_lost() ? make_error_code(Errc::timed_out) : std::error_code();
    for (const OpId operation : operations_) out.push(Finish{operation, error});
    operations_.clear();
    if (!error && heirs_.size() == heirs_max && !context_.is_leaving && !has_heir(Phase::merged))
        context_.log.warn(
            "the delegate's state ends with this node, because none of the {count} members asked keeps one",
            {{"count", heirs_max}});
}

void HandOver::cancel(OpId operation, Effects& out) {
    if (std::ranges::find(operations_, operation) != operations_.end()) finish(out);
}

void HandOver::on_return() { heirs_.clear(); }

std::vector<MemberId> HandOver::pick_receivers() {
    const auto may_receive = [&](const Member& member) { return context_.is_alive_peer(member); };
    std::vector<MemberId> receivers;
    pick_random(context_.members, context_.members.live(), context_.config.leave_streams, context_.rng,
                may_receive, receivers);
    return receivers;
}

bool HandOver::has_state() const {
    if (!context_.config.leave_hands_over_state) return false;
    if (const auto is_worth_it = context_.layer->has_state_to_hand_over()) return *is_worth_it;
    Delegate* const application = context_.questions.delegate;
    return application != nullptr && !application->local_state(false).empty();
}

bool HandOver::is_heir(const Member& member) const {
    return std::ranges::any_of(heirs_, [&](const Heir& heir) { return heir.stream.name == member.name(); });
}

HandOver::Heir* HandOver::find(const StartPushPull& stream) {
    const auto found = std::ranges::find_if(heirs_, [&](const Heir& heir) {
        return heir.stream.operation == stream.operation && heir.stream.name == stream.name;
    });
    return found == heirs_.end() ? nullptr : &*found;
}

bool HandOver::has_heir(Phase phase) const {
    return std::ranges::find(heirs_, phase, &Heir::phase) != heirs_.end();
}

}  // namespace memberlist::core
