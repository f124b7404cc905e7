#include "core/probing/prober.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "base/call_back.hpp"
#include "core/state/answer_address.hpp"
#include "core/state/versions.hpp"

namespace memberlist::core {

void Prober::on_tick(TimePoint now, Effects& out) {
    // Gone members are usually forgotten once per pass of probes over all members. That takes hours
    // if the table is full of invented members, and newcomers cannot wait so long for room.
    if (context_.needs_room && now >= next_forget_) start_to_forget(now);
    if (!round_) return start_next_round(now, out);
    // Remember the tick until the probe in progress ends. But if that probe has started at this
    // very instant, to make up for an earlier tick, it serves this tick too.
    if (round_->sent != now) tick_is_pending_ = true;
}

void Prober::start_next_round(TimePoint now, Effects& out) {
    tick_is_pending_ = false;
    if (const auto target = next_target(now)) start_round(now, *target, out);
}

std::optional<MemberId> Prober::next_target(TimePoint now) {
    bool is_new_round = false;
    for (;;) {
        const auto id = context_.members.next_to_probe(context_.rng);
        if (id && *id != context_.self) return id;
        if (id) continue;
        if (std::exchange(is_new_round, true)) return std::nullopt;  // there is nobody but us
        context_.members.start_round();
        start_to_forget(now);
    }
}

void Prober::start_to_forget(TimePoint now) {
    context_.timers.cancel(forget_timer_);
    unseen_by_forget_ = context_.members.size();
    next_forget_ = now + context_.config.gossip_to_the_dead_time;
    // If healing is on, the Reconnector expires the former members instead.
    if (context_.config.heal_interval <= Duration::zero())
        context_.former.remove_lost_before(now - context_.config.heal_retention);
    forget_the_long_gone(now);
}

// Go: resetNodes. Members are removed only here. Our own record stays; Go removes its own after a
// leave, and crashes. If many members are gone, later steps continue the search. The search begins
// at the end, because a removal moves only members behind the removed one.
void Prober::forget_the_long_gone(TimePoint now) {
    constexpr std::size_t seen_per_step = 4'096;
    constexpr std::size_t removed_per_step = 1'024;
    // Sending this many queued messages takes minutes. If the queue is longer, the message about a
    // removed member is dropped along with the member.
    constexpr std::size_t backlog_max = 4'096;
    constexpr Duration pause = std::chrono::milliseconds(1);
    MemberTable& members = context_.members;
    std::size_t seen = 0;
    std::size_t removed = 0;
    std::size_t& position = unseen_by_forget_;
    for (position = std::min(position, members.size()); position > members.live_count(); ++seen) {
        if (seen == seen_per_step || removed == removed_per_step) {
            forget_timer_ = context_.timers.schedule(now + pause, {TimerKind::forget, 0});
            return;
        }
        const MemberId id = members.all()[--position];
        const bool is_old = now - members[id].state_changed > context_.config.gossip_to_the_dead_time;
        const bool is_probed = round_ && round_->target == id;
        if (!is_old || is_probed || id == context_.self) continue;
        if (context_.broadcasts.size() > backlog_max) context_.broadcasts.remove(members[id].name());
        context_.answers.forget(id);
        members.remove(id);
        context_.needs_room = false;
        ++removed;
    }
}

void Prober::start_round(TimePoint now, MemberId target, Effects& out) {
    MEMBERLIST_ASSERT(!round_ && target != context_.self);
    const Member& member = context_.members[target];
    const Duration interval = context_.awareness.scale(context_.config.probe_interval);
    if (interval > context_.config.probe_interval) context_.counters.count<&Stats::degraded_probes>();
    context_.counters.count<&Stats::probes>();

    Round round{};
    round.seq_no = context_.next_seq_no();
    round.target = target;
    round.incarnation = member.incarnation;
    round.sent = now;
    round.deadline = now + interval;
    // As in Go, the timeout for the direct ack is by default not scaled by our health score. It
    // never outlasts the probe's deadline.
    const Duration timeout = context_.config.health_as_published
                                 ? context_.awareness.scale(context_.config.probe_timeout)
                                 : context_.config.probe_timeout;
    const TimePoint direct_due = std::min(now + timeout, round.deadline);
    round.direct_timer = context_.timers.schedule(direct_due, {TimerKind::probe_direct, round.seq_no});
    round.verdict_timer = context_.timers.schedule(round.deadline, {TimerKind::probe_verdict, round.seq_no});
    // Store the probe only once its timers exist, because a probe without timers would never end.
    round_ = round;
    send_direct_ping(now, round.seq_no, out);
}

void Prober::send_direct_ping(TimePoint now, std::uint32_t seq_no, Effects& out) {
    MEMBERLIST_ASSERT(round_ && round_->ping_count < round_->pings.size());
    const Member& target = context_.members[round_->target];
    const bool is_first = round_->ping_count == 0;
    context_.acks.add(seq_no, {.purpose = PingPurpose::probe, .sent = now, .peer = target.address()});
    round_->pings[round_->ping_count++] = seq_no;
    schedule_repeat(now);
    const wire::Ping ping{.seq_no = seq_no, .node = target.name(), .source = source_of(context_)};
    const bool is_accused = target.state != NodeState::alive && context_.config.buddy_system;
    // Only the first ping carries gossip. Each message is sent a limited number of times, and
    // repeated pings to a silent member must not use those up.
    if (is_first && !is_accused) {
        if (!context_.config.detect_closed_ports) return gossip_.send(target.address(), ping, out);
        return gossip_.send(target.address(), ping, Witnesses::offer, out);
    }
    out.begin_packet(target.address(), understands_crc(target.versions()));
    out.add_message(ping);
    if (!is_accused) return;
    // The suspicion travels with the ping, so that the suspect can refute it (Lifeguard: Buddy
    // System).
    out.add_message(
        wire::Suspect{.incarnation = target.incarnation, .node = target.name(), .from = context_.local.name});
}

// Schedules the next repeat of the direct ping, if one is allowed. Go never repeats a ping.
void Prober::schedule_repeat(TimePoint now) {
    if (round_->packet_refused && round_->ping_count < PingRepeats::pings_max) {
        const Duration pause = context_.config.probe_timeout / static_cast<int>(PingRepeats::pings_max);
        context_.timers.cancel(round_->repeat_timer);
        round_->repeat_timer =
            context_.timers.schedule(now + pause, {TimerKind::probe_repeat, round_->seq_no});
        return;
    }
    const std::uint32_t usual_pings = context_.config.pings_per_probe;
    const std::size_t allowed = repeats_.pings_allowed(usual_pings);
    if (usual_pings == 1 || round_->ping_count >= allowed) return;
    Duration shortest = (round_->deadline - round_->sent) / static_cast<int>(PingRepeats::pings_max);
    // If only two pings are allowed, nothing was lost recently, so the ack may just be slow. The
    // one repeat can wait, as long as its ack still comes in time to spare us the indirect pings
    // and the stream ping.
    if (allowed == 2) shortest = std::clamp(context_.config.probe_timeout * 3 / 4, shortest, 2 * shortest);
    const Duration overdue = repeats_.timeout().value_or(context_.config.probe_timeout / 2);
    const TimePoint due = now + std::max(shortest, overdue);
    if (due >= round_->deadline) return;
    round_->repeat_timer = context_.timers.schedule(due, {TimerKind::probe_repeat, round_->seq_no});
}

void Prober::on_ack_overdue(TimePoint now, Effects& out) {
    if (!round_) return;
    send_direct_ping(now, context_.next_seq_no(), out);
    if (!round_->stream_refused) return;
    const Member& target = context_.members[round_->target];
    if (round_->helper_refused) {
        // The member is about to be declared dead without a suspicion, so ask further members to
        // ping it: a few lost packets must not decide.
        pick_helpers(target);
    } else {
        // Ask only members that can confirm a closed port (Witnesses). Pings by other members would
        // prove nothing, and would use up transmissions of their gossip.
        witnesses_.pick(target, helpers_);
    }
    ask_helpers(true, out);
}

void Prober::on_direct_timeout(Effects& out) {
    if (!round_ || round_->phase != Phase::direct) return;
    context_.log.debug("Failed UDP ping: {node} (timeout reached)",
                       {{"node", context_.members[round_->target].name()}});
    ask_others(out);
}

void Prober::on_send_failed(const SocketAddress& to, Effects& out) {
    if (!round_ || round_->phase != Phase::direct || context_.members[round_->target].address() != to) return;
    // We could not even send the ping, so an ack to an indirect ping or a stream ping must not
    // improve our health score.
    round_->health_delta = 0;
    context_.timers.cancel(round_->direct_timer);
    ask_others(out);
}

// Picks the members to ask for indirect pings. If so configured, prefers those that have answered
// us promptly. Go always picks among all members.
void Prober::pick_helpers(const Member& target) {
    const std::size_t wanted = context_.config.indirect_checks;
    const auto can_help = [&](const Member& member) {
        return context_.is_alive_peer(member) && member.name() != target.name();
    };
    if (context_.config.prefer_responsive_helpers) {
        pick_random(context_.members, context_.answers.responsive(), wanted, context_.rng, can_help,
                    helpers_);
        if (helpers_.size() == wanted) return;
    }
    pick_random(context_.members, context_.members.live(), wanted, context_.rng, can_help, helpers_);
}

void Prober::ask_others(Effects& out) {
    MEMBERLIST_ASSERT(round_ && round_->phase == Phase::direct);
    round_->phase = Phase::indirect;
    const Member& target = context_.members[round_->target];
    pick_helpers(target);
    ask_helpers(false, out);
    if (context_.takes_stream_pings(target)) {
        out.push(StartStreamPing{target.address(), std::string(target.name()), round_->seq_no,
                                 round_->deadline, round_->packet_refused});
    }
}

void Prober::ask_helpers(bool is_repeat, Effects& out) {
    const Member& target = context_.members[round_->target];
    for (const MemberId id : helpers_) {
        const Member& helper = context_.members[id];
        const bool wants_nack = !is_repeat && helper.versions().protocol_max >= protocol_with_nack;
        if (wants_nack) ++round_->nacks_expected;
        const wire::IndirectPing request{.seq_no = round_->seq_no,
                                         .target = target.address().ip.wire_bytes(),
                                         .port = target.address().port,
                                         .node = target.name(),
                                         .wants_nack = wants_nack,
                                         .source = source_of(context_)};
        if (is_repeat) {
            gossip_.send_alone(helper.address(), request, out);
        } else {
            gossip_.send(helper.address(), request, out);
        }
    }
}

// Whether a refused packet may shorten the probe of `member`. A member that is still alive after an
// earlier refusal is behind a firewall rule. If no other member can confirm a closed port, we
// cannot declare `member` dead early, so the probe runs as usual.
bool Prober::trusts_refusal_of(const Member& member) const {
    return member.has_answered && !member.has_refused && !context_.is_self(member.name()) &&
           witnesses_.exist_for(member);
}

void Prober::on_packet_refused(TimePoint now, const SocketAddress& to, Effects& out) {
    if (!context_.config.detect_closed_ports || context_.config.unreachable_first) return;
    if (!round_) {
        const Member* const member = refusals_.take(now) ? context_.members.find_live(to) : nullptr;
        if (member == nullptr || !trusts_refusal_of(*member) || !extra_rounds_.take(now)) return;
        ++context_.counters.extra_probes;
        return start_round(now, context_.members.all()[member->position], out);
    }
    const Member& target = context_.members[round_->target];
    if (round_->phase != Phase::direct || target.address() != to || !trusts_refusal_of(target)) return;
    round_->packet_refused = true;
    schedule_repeat(now);
    on_send_failed(to, out);
}

void Prober::on_stream_refused(std::uint32_t seq_no) {
    if (!round_ || round_->seq_no != seq_no || !round_->packet_refused) return;
    round_->stream_refused = true;
}

// Whether the target's port is certainly closed. A helper (a member that pings the target for us)
// must have been refused, too, because our own refusal may come from a new firewall rule. We also
// need a nack and little loss, because the helpers' silence may come from a pause or from lost
// packets.
bool Prober::has_found_port_closed() const {
    constexpr double loss_max = 0.3;
    return round_->stream_refused && round_->helper_refused && round_->nacks_received > 0 &&
           context_.answers.loss() < loss_max;
}

void Prober::on_ack(TimePoint now, const SocketAddress& from, const wire::Ack& ack, const PendingAck& ping,
                    Effects& out) {
    MEMBERLIST_ASSERT(round_ && ping.purpose == PingPurpose::probe);
    const Duration round_trip = now - ping.sent;
    // A relayed ack neither verifies the target's address nor measures its round trip. But if we
    // have asked no other member to ping with this sequence number, an ack from another address is
    // the target's own, through a NAT or a sidecar.
    const bool is_first = ack.seq_no == round_->seq_no;
    const bool is_direct = from == ping.peer || !is_first || round_->phase == Phase::direct;
    Member& target = context_.members[round_->target];
    target.has_refused = !is_direct && (target.has_refused || round_->packet_refused);
    if (is_direct) {
        context_.note_answer(round_->target, ping.peer);
        repeats_.on_round_trip(round_trip);
    }
    inbound_.on_packet_ack();
    repeats_.on_answer(round_->ping_count);
    if (is_first && is_direct) {
        context_.answers.on_prompt_answer(round_->target);
    } else {
        context_.answers.on_late_answer(round_->target);
    }
    if (round_->phase == Phase::direct && context_.questions.ping != nullptr) {
        call_back(CallbackKind::ping_delegate, [&] {
            context_.questions.ping->on_ping_complete(context_.members[round_->target].to_node(), round_trip,
                                                      ack.payload.bytes);
        });
    }
    finish_round(now, round_->health_delta, out);
}

void Prober::on_nack(TimePoint now, const wire::Nack& nack, Effects& out) {
    if (nack.seq_no == Witnesses::offer.seq_no) return witnesses_.on_offer();
    if (!round_) return;
    if (nack.seq_no == round_->seq_no) ++round_->nacks_received;
    if (nack.seq_no == refusal_seq_no(round_->seq_no)) round_->helper_refused = true;
    if (round_->nacks_received < round_->nacks_expected || !has_found_port_closed()) return;
    context_.timers.cancel(round_->verdict_timer);
    on_verdict_due(now, out);
}

void Prober::on_stream_ack(const SocketAddress& dialed, Effects& out) {
    MEMBERLIST_ASSERT(round_.has_value());
    round_->stream_answered = true;
    context_.note_answer(round_->target, dialed);
    inbound_.on_stream_ack(context_.members[round_->target], out);
}

// Puts off declaring the probe failed if its timer has fired late. A timer that fires late shows
// that this host lacks CPU time. The ack may be waiting in our socket, or the member may share the
// host. Go accuses it all the same (state.go probeNode), and under overload, the gossip of
// accusations and refutations then feeds the overload. We wait only once, so that a host that keeps
// stalling still detects crashes.
bool Prober::postpone_late_verdict(TimePoint now) {
    const Duration late = now - round_->deadline;
    if (late <= shortcut_timeout(context_.config) || round_->is_postponed) return false;
    const Duration wait = std::min(2 * late, 4 * context_.config.probe_interval);
    round_->verdict_timer = context_.timers.schedule(now + wait, {TimerKind::probe_verdict, round_->seq_no});
    round_->is_postponed = true;
    return true;
}

void Prober::on_verdict_due(TimePoint now, Effects& out) {
    if (!round_) return;
    if (context_.config.adapts_to_overload && postpone_late_verdict(now)) return;
    round_->verdict_timer = context_.schedule_retry(now, {TimerKind::probe_verdict, round_->seq_no});
    const Round round = *round_;
    const std::string name(context_.members[round.target].name());
    if (round.stream_answered) {
        inbound_.on_packets_missed(now, context_.members[round.target]);
        repeats_.on_stream_answer();
        context_.answers.on_late_answer(round.target);
        return finish_round(now, round.health_delta, out);
    }
    const int delta = health_lost(round);
    context_.counters.count<&Stats::probes_failed>();
    if (round.packet_refused) context_.members[round.target].has_refused = true;
    if (has_found_port_closed()) {
        failure_rules_.on_port_closed(now, round.target, round.incarnation, out);
        return finish_round(now, delta, out);
    }
    context_.log.info("Suspect {node} has failed, no acks received", {{"node", name}});
    failure_rules_.on_suspect(
        now, {.incarnation = round.incarnation, .node = name, .from = context_.local.name}, out);
    finish_round(now, delta, out);
}

// How much a failed probe worsens our health score. If the members that we asked for indirect pings
// do not even send a nack, the fault is probably ours (Lifeguard: LHA-Probe).
int Prober::health_lost(const Round& round) const {
    const int missing =
        static_cast<int>(round.nacks_expected - std::min(round.nacks_expected, round.nacks_received));
    if (context_.config.health_as_published) return missing > 0 ? 2 : 1;
    return round.nacks_expected > 0 ? missing : 1;
}

void Prober::finish_round(TimePoint now, int health_delta, Effects& out) {
    context_.timers.cancel(round_->repeat_timer);
    context_.timers.cancel(round_->direct_timer);
    context_.timers.cancel(round_->verdict_timer);
    for (std::size_t i = 0; i < round_->ping_count; ++i) context_.acks.remove(round_->pings[i]);
    const TimePoint sent = round_->sent;
    // Forget the probe before anything can throw, because a probe without timers would never end.
    round_.reset();
    context_.adjust_health(health_delta);
    context_.metrics.sample("memberlist.probeNode", now - sent);
    if (tick_is_pending_) start_next_round(now, out);
}

}  // namespace memberlist::core
