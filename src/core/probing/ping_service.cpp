#include "core/probing/ping_service.hpp"

#include "base/assert.hpp"
#include "base/call_back.hpp"
#include "core/probing/witnesses.hpp"
#include "core/state/alive_message.hpp"
#include "core/state/answer_address.hpp"

namespace memberlist::core {

bool PingService::may_answer(const SocketAddress& from) {
    constexpr int answered_max = 16;
    if (asked_++ < answered_max) return true;
    context_.peer_log.drop(Errc::limit_exceeded, "more pings in one packet than we answer", {{"from", from}});
    return false;
}

void PingService::on_ping(TimePoint now, const SocketAddress& from, const wire::Ping& ping, Effects& out) {
    if (!ping.node.empty() && !context_.is_self(ping.node)) {
        context_.peer_log.refuse(Errc::unknown_node, LogLevel::warn, "Got ping for unexpected node '{node}'",
                                 {{"node", ping.node}, {"from", from}});
        return;
    }
    if (!may_answer(from)) return;
    if (!ping.node.empty()) context_.own_name.on_ping(now);
    Bytes payload;
    if (context_.questions.ping != nullptr)
        call_back(CallbackKind::ping_delegate, [&] { payload = context_.questions.ping->ack_payload(); });
    const SocketAddress to = answer_address(ping.source, from);
    const wire::Ack ack{.seq_no = ping.seq_no,
                        .payload = payload.empty() ? wire::NilableBytes{} : wire::NilableBytes{payload}};
    gossip_.answer(to, ack, out);
    corrections_.correct_false_death(now, ping.source, out);
}

void PingService::on_indirect_ping(TimePoint now, const SocketAddress& from,
                                   const wire::IndirectPing& request, Effects& out) {
    const auto target = context_.address_in(request.target.bytes, request.port);
    if (!target) {
        return context_.peer_log.drop(Errc::malformed_message, "indirect ping names no address",
                                      {{"node", request.node}});
    }
    if (request.node.size() > context_.config.name_bytes_max) {
        // Refuse an oversized name. Relaying this ping would turn a small compressed request into a
        // large packet to any address.
        return context_.peer_log.drop(Errc::limit_exceeded, "indirect ping with an oversized name",
                                      {{"from", from}});
    }
    if (!may_answer(from)) return;
    if (context_.acks.count(PingPurpose::relay) >= context_.config.limits.relays) {
        return context_.peer_log.drop(Errc::limit_exceeded, "too many indirect pings in flight",
                                      {{"node", request.node}});
    }
    // Like Go, the relay waits for the whole probe timeout, then sends a nack and forgets the
    // request.
    const Duration timeout = context_.config.probe_timeout;
    const Duration patience = context_.config.health_as_published ? timeout * 4 / 5 : timeout;
    const SocketAddress prober = answer_address(request.source, from);
    const std::uint32_t seq_no = await_ack(
        now + patience, {.purpose = PingPurpose::relay,
                         .peer = prober,
                         .requested_seq_no = request.seq_no,
                         .wants_nack = request.wants_nack,
                         .watched = may_testify_about(request.node, prober.ip) ? target : std::nullopt});
    gossip_.answer(*target, wire::Ping{.seq_no = seq_no, .node = request.node, .source = source_of(context_)},
                   out);
}

// Whether we may tell `prober` that the port of the member `name` is closed. A member that is still
// alive after an earlier refusal is behind a firewall rule, so its refusals prove nothing.
bool PingService::may_testify_about(std::string_view name, const IpAddress& prober) const {
    const auto id = context_.config.detect_closed_ports ? context_.members.find(name) : std::nullopt;
    if (!id || context_.members[*id].has_refused) return false;
    return sees_independently(context_.self_member().address().ip, prober,
                              context_.members[*id].address().ip);
}

void PingService::on_packet_refused(const SocketAddress& to, Effects& out) {
    context_.acks.for_each(PingPurpose::relay, [&](PendingAck& ping) {
        if (ping.watched != to) return;
        ping.watched.reset();
        gossip_.send_alone(ping.peer, wire::Nack{.seq_no = refusal_seq_no(ping.requested_seq_no)}, out);
    });
}

void PingService::start_ping(TimePoint now, OpId operation, const Node& target, const PingPath& path,
                             Effects& out, std::optional<Duration> ack_timeout) {
    const TimePoint deadline =
        now + ack_timeout.value_or(context_.config.probe_timeout) * (path.through ? 2 : 1);
    const std::uint32_t seq_no =
        await_ack(deadline, {.purpose = PingPurpose::application, .sent = now, .operation = operation});
    if (path.over_stream) {
        out.push(StartStreamPing{target.address, target.name, seq_no, deadline});
    } else if (path.through) {
        gossip_.send(path.through->address,
                     wire::IndirectPing{.seq_no = seq_no,
                                        .target = target.address.ip.wire_bytes(),
                                        .port = target.address.port,
                                        .node = target.name,
                                        .wants_nack = false,
                                        .source = source_of(context_)},
                     out);
    } else {
        gossip_.send(target.address,
                     wire::Ping{.seq_no = seq_no, .node = target.name, .source = source_of(context_)}, out);
    }
}

void PingService::start_introduction(TimePoint now, OpId operation, const Node& target, Effects& out) {
    const std::uint32_t seq_no =
        await_ack(now + context_.config.probe_timeout,
                  {.purpose = PingPurpose::application, .sent = now, .operation = operation});
    out.begin_packet(target.address, understands_crc(target.versions));
    if (!context_.is_leaving) out.add_message(*AliveMessage(context_.self_member()));
    out.add_message(wire::Ping{.seq_no = seq_no, .node = target.name, .source = source_of(context_)});
}

void PingService::verify_joiner(TimePoint now, MemberId id, Effects& out) {
    const SwimConfig& config = context_.config;
    if (!config.verifies_new_members || config.probe_interval == 0s || context_.is_leaving ||
        !context_.members.contains(id))
        return;
    const Member& member = context_.members[id];
    if (member.has_answered || !context_.is_alive_peer(member) || !context_.takes_stream_pings(member) ||
        !joiners_.take(now))
        return;
    const TimePoint deadline = now + 2 * config.probe_interval;  // a stream needs two round trips
    const std::uint32_t seq_no =
        await_ack(deadline, {.purpose = PingPurpose::joiner, .peer = member.address(), .joiner = id});
    out.push(StartStreamPing{member.address(), std::string(member.name()), seq_no, deadline, true});
}

void PingService::verify_by_packet(TimePoint now, MemberId id, Effects& out) {
    if (!joiners_.take(now)) return;
    const Member& member = context_.members[id];
    const std::uint32_t seq_no =
        await_ack(now + context_.config.probe_timeout,
                  {.purpose = PingPurpose::joiner, .peer = member.address(), .joiner = id});
    gossip_.send_alone(member.address(),
                       wire::Ping{.seq_no = seq_no, .node = member.name(), .source = source_of(context_)},
                       out);
}

bool PingService::ping_seed(TimePoint now, const SocketAddress& seed, Effects& out) {
    const Member* const member = context_.members.find_live(seed);
    if (member == nullptr || !member->has_answered) return false;
    const std::uint32_t seq_no = await_ack(now + context_.config.probe_timeout,
                                           {.purpose = PingPurpose::seed, .sent = now, .peer = seed});
    out.begin_packet(seed, understands_crc(member->versions()));
    out.add_message(wire::Ping{.seq_no = seq_no, .node = member->name(), .source = source_of(context_)});
    return true;
}

// Looks for our own alive message in a seed's gossip, and collects the user messages behind the
// seed's ack. The ack has used up one transmission of each, and our application may not pass on
// messages that are older than its join. So end_packet() forwards them to another member.
void PingService::read_echo(const SocketAddress& from, const wire::PacketMessage& message) {
    const auto* const user = std::get_if<wire::UserData>(&message);
    if (user != nullptr && echo_) wire::encode(*user, borrowed_.emplace_back());
    const auto* const alive = std::get_if<wire::Alive>(&message);
    if (alive == nullptr || !context_.is_self(alive->node) ||
        context_.address_in(alive->address.bytes, alive->port) != context_.self_member().address())
        return;
    if (echo_) echo_->lists_us = true;
    context_.acks.for_each(PingPurpose::seed, [&](PendingAck& ping) { ping.lists_us |= ping.peer == from; });
}

// Registers `ping` as awaiting its ack until `deadline`, and returns its sequence number.
std::uint32_t PingService::await_ack(TimePoint deadline, PendingAck ping) {
    const std::uint32_t seq_no = context_.next_seq_no();
    ping.timeout = context_.timers.schedule(deadline, {TimerKind::ping_timeout, seq_no});
    context_.acks.add(seq_no, ping);
    return seq_no;
}

void PingService::on_ack(TimePoint now, std::uint32_t seq_no, const PendingAck& ping, Effects& out) {
    MEMBERLIST_ASSERT(ping.purpose != PingPurpose::probe && ping.purpose != PingPurpose::leave);
    end(seq_no, {}, now - ping.sent, out);
    if (ping.purpose == PingPurpose::relay)
        gossip_.answer(ping.peer, wire::Ack{.seq_no = ping.requested_seq_no, .payload = {}}, out);
    if (ping.purpose == PingPurpose::seed) echo_ = JoinEcho{ping.peer, ping.lists_us};
    if (ping.purpose == PingPurpose::joiner && context_.members.contains(ping.joiner))
        context_.note_answer(ping.joiner, ping.peer);
}

void PingService::on_timeout(TimePoint now, std::uint32_t seq_no, Effects& out) {
    PendingAck* const pending = context_.acks.find(seq_no);
    if (pending == nullptr) return;
    pending->timeout = context_.schedule_retry(now, {TimerKind::ping_timeout, seq_no});
    const PendingAck ping = *pending;
    end(seq_no, Errc::no_response, {}, out);
    if (ping.wants_nack) gossip_.answer(ping.peer, wire::Nack{.seq_no = ping.requested_seq_no}, out);
}

void PingService::cancel(OpId operation, std::error_code error, Effects& out) {
    for (const auto& [seq_no, ping] : context_.acks.all()) {
        if (ping.purpose == PingPurpose::application && ping.operation == operation)
            return end(seq_no, error, {}, out);
    }
}

void PingService::cancel_all(std::error_code error, Effects& out) {
    for (auto next = context_.acks.all().begin(); next != context_.acks.all().end();) {
        const auto& [seq_no, ping] = *next++;
        if (ping.purpose == PingPurpose::application) end(seq_no, error, {}, out);
    }
}

void PingService::end(std::uint32_t seq_no, std::error_code error, Duration round_trip, Effects& out) {
    PendingAck& ping = *context_.acks.find(seq_no);
    // Push the result before removing the ping, so that it is not lost if memory runs out.
    if (ping.purpose == PingPurpose::application) out.push(Finish{ping.operation, error, round_trip});
    context_.timers.cancel(ping.timeout);
    context_.acks.remove(seq_no);
}

}  // namespace memberlist::core
