#include "core/probing/ping_service.hpp"

#include <algorithm>
#include <vector>

#include "core/state/answer_address.hpp"

namespace memberlist::core {

bool PingService::may_answer(const SocketAddress& from) {
    constexpr int answered_max = 16;
    if (asked_++ < answered_max) return true;
    context_.peer_log.drop(Errc::limit_exceeded, "more pings in one packet than we answer", {{"from", from}});
    return false;
}

void PingService::expect_ping_from_seed(TimePoint now, const SocketAddress& seed) {
    const auto is_older = [](const Seed& a, const Seed& b) { return a.expected_until < b.expected_until; };
    *std::min_element(seeds_.begin(), seeds_.end(), is_older) = {seed, now + context_.config.probe_timeout};
}

bool PingService::take_expected_ping(TimePoint now, const SocketAddress& from) {
    for (Seed& seed : seeds_) {
        if (now >= seed.expected_until || seed.address != from) continue;
        seed = {};
        return true;
    }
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
    if (context_.questions.ping != nullptr) payload = context_.questions.ping->ack_payload();
    const SocketAddress to = answer_address(ping.source, from);
    const wire::Ack ack{.seq_no = ping.seq_no,
                        .payload = payload.empty() ? wire::NilableBytes{} : wire::NilableBytes{payload}};
    if (take_expected_ping(now, from)) {
        gossip_.send_alone(to, ack, out);
    } else {
        gossip_.answer(to, ack, out);
    }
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
        // The relayed ping would turn a small compressed request into a large packet to any
        // address.
        return context_.peer_log.drop(Errc::limit_exceeded, "indirect ping with an oversized name",
                                      {{"from", from}});
    }
    if (!may_answer(from)) return;
    if (relays_.size() >= context_.config.limits.relays) {
        return context_.peer_log.drop(Errc::limit_exceeded, "too many indirect pings in flight",
                                      {{"node", request.node}});
    }
    const std::uint32_t seq_no = context_.next_seq_no();
    // Like Go, the relay waits for the whole probe timeout, then sends a nack and forgets the
    // request.
    const Duration timeout = context_.config.probe_timeout;
    const Duration patience = context_.config.health_as_published ? timeout * 4 / 5 : timeout;
    const TimerId timer = context_.timers.schedule(now + patience, {TimerKind::relay, seq_no});
    relays_.emplace(seq_no,
                    Relay{request.seq_no, answer_address(request.source, from), request.wants_nack, timer});
    gossip_.answer(*target, wire::Ping{.seq_no = seq_no, .node = request.node, .source = source_of(context_)},
                   out);
}

void PingService::on_ack(TimePoint now, const wire::Ack& ack, Effects& out) {
    if (const auto relay = relays_.find(ack.seq_no); relay != relays_.end()) {
        context_.timers.cancel(relay->second.timer);
        const Relay answered = relay->second;
        relays_.erase(relay);
        return gossip_.answer(answered.requester,
                              wire::Ack{.seq_no = answered.requested_seq_no, .payload = {}}, out);
    }
    finish_user_ping(now, ack.seq_no, out);
}

void PingService::finish_user_ping(TimePoint now, std::uint32_t seq_no, Effects& out) {
    const auto ping = user_pings_.find(seq_no);
    if (ping != user_pings_.end()) finish(ping, {}, now - ping->second.sent, out);
}

void PingService::on_relay_timeout(std::uint32_t seq_no, Effects& out) {
    const auto relay = relays_.find(seq_no);
    if (relay == relays_.end()) return;
    const Relay expired = relay->second;
    relays_.erase(relay);
    if (expired.wants_nack)
        gossip_.answer(expired.requester, wire::Nack{.seq_no = expired.requested_seq_no}, out);
}

void PingService::start_ping(TimePoint now, OpId operation, const Node& target, const PingPath& path,
                             Effects& out) {
    const std::uint32_t seq_no = context_.next_seq_no();
    const TimePoint deadline = now + context_.config.probe_timeout * (path.through ? 2 : 1);
    const TimerId timer = context_.timers.schedule(deadline, {TimerKind::user_ping, seq_no});
    user_pings_.emplace(seq_no, UserPing{operation, now, timer});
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

void PingService::on_user_ping_timeout(TimePoint now, std::uint32_t seq_no, Effects& out) {
    const auto ping = user_pings_.find(seq_no);
    if (ping == user_pings_.end()) return;
    ping->second.timer = context_.schedule_retry(now, {TimerKind::user_ping, seq_no});
    finish(ping, Errc::no_response, {}, out);
}

void PingService::cancel(OpId operation, std::error_code error, Effects& out) {
    const auto ping = std::find_if(user_pings_.begin(), user_pings_.end(),
                                   [&](const auto& entry) { return entry.second.operation == operation; });
    if (ping != user_pings_.end()) finish(ping, error, {}, out);
}

void PingService::cancel_all(std::error_code error, Effects& out) {
    std::vector<std::uint32_t> in_order;
    for (const auto& entry : user_pings_) in_order.push_back(entry.first);
    std::sort(in_order.begin(), in_order.end());
    for (const std::uint32_t seq_no : in_order) finish(user_pings_.find(seq_no), error, {}, out);
}

void PingService::finish(UserPings::iterator ping, std::error_code error, Duration round_trip, Effects& out) {
    out.make_room(1);  // first, so that the result is not lost
    context_.timers.cancel(ping->second.timer);
    out.push(Finish{ping->second.operation, error, round_trip});
    user_pings_.erase(ping);
}

}  // namespace memberlist::core
