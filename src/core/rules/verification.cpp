#include "core/rules/verification.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "core/state/answer_address.hpp"

namespace memberlist::core {

// Serf switches healing off, and learns through its ping delegate who has answered.
bool Verification::is_enabled() const {
    const SwimConfig& config = context_.config;
    const bool is_needed = config.heal_interval > Duration::zero() || context_.questions.ping != nullptr;
    return config.verifies_new_members && is_needed && config.probe_interval > Duration::zero() &&
           !context_.is_leaving;
}

void Verification::on_new_member(MemberId id) {
    if (!is_enabled()) return;
    const std::size_t place = new_members_ < sample_.size() ? new_members_ : rng_.below(new_members_ + 1);
    if (place < sample_.size()) sample_[place] = id;
    ++new_members_;
}

void Verification::ping_join_partner(TimePoint now, MemberId id, Effects& out) {
    if (is_pingable(now, id)) ping(now, id, burst, out);
}

// Each new member is pinged with a probability of `pings_per_member` in the number of our peers.
//
// An ack carries its sender's queued gossip, and each piece of news is sent only a few times. Pings
// during a join would use these up on nodes that have the news already, and others would miss it.
// So we wait until we and the application have no gossip, but no longer than two probe intervals.
void Verification::ping_sample(TimePoint now, bool is_gossip_spreading, Effects& out) {
    const auto sample = std::span(sample_).first(std::min(new_members_, sample_.size()));
    const auto is_overdue = [&](MemberId id) {
        return context_.members.contains(id) &&
               now - context_.members[id].state_changed >= 2 * context_.config.probe_interval;
    };
    if (is_gossip_spreading && std::none_of(sample.begin(), sample.end(), is_overdue)) return;
    const std::size_t count = std::exchange(new_members_, 0);
    for (const MemberId id : sample) {
        if (!is_pingable(now, id)) continue;
        const std::size_t peers = context_.members.live_count() - 1;
        if (rng_.below(peers) < std::max(count, pings_per_member)) ping(now, id, burst / 2, out);
    }
}

// The seed of our own join has answered already.
bool Verification::is_pingable(TimePoint now, MemberId id) const {
    if (!is_enabled() || !context_.members.contains(id)) return false;
    const Member& member = context_.members[id];
    const auto is_recent = [&](const SentPing& sent) {
        return sent.member == id && sent.to == member.address() &&
               now - sent.sent < context_.config.probe_interval;
    };
    return !member.has_answered && context_.is_alive_peer(member) &&
           std::none_of(pings_.begin(), pings_.end(), is_recent);
}

// Sends nothing if `budget` pings of the burst are used up.
void Verification::ping(TimePoint now, MemberId id, int budget, Effects& out) {
    const Duration interval = context_.config.probe_interval;
    const TimePoint refilled = std::max(now, refilled_) + interval;
    if (refilled - now > budget * interval) return;
    refilled_ = refilled;
    const Member& member = context_.members[id];
    pings_[ping_count_++ % pings_.size()] = {
        .member = id, .to = member.address(), .sent = now, .seq_no = send_bare_ping(context_, member, out)};
}

bool Verification::on_ack(TimePoint now, const SocketAddress& from, const wire::Ack& ack) {
    // The member may have moved since. Only the address that got the ping can prove anything.
    const auto answered = std::find_if(pings_.begin(), pings_.end(), [&](const SentPing& sent) {
        return sent.seq_no == ack.seq_no && sent.to == from;
    });
    if (answered == pings_.end()) return false;
    answered->seq_no.reset();
    const MemberId id = answered->member;
    const Duration round_trip = now - answered->sent;
    const bool is_in_time = round_trip <= context_.config.probe_timeout;
    if (!is_in_time || !context_.members.contains(id) || context_.members[id].address() != from) return true;
    context_.members.note_answer(id, from);
    if (context_.questions.ping != nullptr)
        context_.questions.ping->on_ping_complete(context_.members[id].to_node(), round_trip,
                                                  ack.payload.bytes);
    return true;
}

}  // namespace memberlist::core
