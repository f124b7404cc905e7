#include "messaging/paced_packets.hpp"

#include <algorithm>

namespace memberlist::messaging {

void PacedPackets::release(TimePoint now) {
    if (queue_.empty()) return;
    const bool is_old = now >= window_.began + socket_budget::drain_time;
    if (window_.is_pinged ? may_begin_window(now) : is_old) window_ = {.began = now};
    while (!queue_.empty() && window_.bytes < window_bytes) {
        const auto& [message_id, message] = *queue_.messages().begin();
        window_.bytes += socket_budget::charge_for(message.message.size());
        window_.ping_due = now + ping_delay;
        queue_.move_to(commons_.packets, message_id);
    }
}

void PacedPackets::advance(TimePoint now, const Node& member, Wire& wire) {
    queue_.expire(now);
    if (awaits_ping() && window_.bytes >= window_bytes && now >= window_.ping_due) {
        const OpId ping = wire.ping(member);
        commons_.window_pings.emplace(ping, member.name);
        pings_.push_back({ping, now});
        window_.is_pinged = true;
    }
    release(now);
}

// Packets that are still on their way take no room in the member's socket. So on a long link, we
// wait only for an ack that is overdue. A few acks must have shown how long the link is, because a
// single late one may come from a busy member.
bool PacedPackets::may_begin_window(TimePoint now) const {
    constexpr std::size_t acks_needed = 4;
    if (pings_.empty()) return true;
    return acks_ >= acks_needed && now - pings_.front().sent + ping_delay < shortest_round_trip_;
}

// A ping without an answer frees its window, too. Otherwise, one lost packet would stop the queue.
void PacedPackets::on_ping_over(TimePoint now, OpId id, bool is_acked) {
    const auto ping = std::ranges::find(pings_, id, &Ping::id);
    if (ping == pings_.end()) return;
    if (is_acked) {
        ++acks_;
        shortest_round_trip_ = std::min(shortest_round_trip_, now - ping->sent);
    }
    pings_.erase(pings_.begin(), std::next(ping));
}

TimePoint PacedPackets::next_deadline() const {
    return std::min(queue_.next_deadline(), awaits_ping() ? window_.ping_due : TimePoint::max());
}

}  // namespace memberlist::messaging
