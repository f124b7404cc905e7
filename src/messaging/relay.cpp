#include "messaging/relay.hpp"

#include <string>

#include "base/assert.hpp"
#include "wire/limits.hpp"

namespace memberlist::messaging {

Relay::Outcome Relay::add(TimePoint now, std::uint64_t packet, BytesView message) {
    if (!arrivals_.empty() && arrivals_.back().packet != packet) queue_arrivals();
    const bool is_large = message.size() > message_bytes_max_;
    if (is_large && !has_large_packets_) {
        ++dropped_;
        return Outcome::too_large;
    }
    const std::uint64_t digest = siphash::hash<1, 3>(hash_key_, as_text(message));
    if (const auto known = by_digest_.find(digest); known != by_digest_.end()) {
        known->second->time = now;
        last_seen_.splice(last_seen_.end(), last_seen_, known->second);
        return Outcome::repeated;
    }
    if (by_digest_.size() >= messages_max_) {
        ++dropped_;
        return Outcome::memory_full;
    }
    // The message is remembered before it is queued, so that a failed allocation cannot leave it
    // queued but unknown.
    Sightings first{{digest, now}};
    Sightings last = first;
    by_digest_.emplace(digest, last.begin());
    first_seen_.splice(first_seen_.end(), first);
    last_seen_.splice(last_seen_.end(), last);
    if (!is_large) arrivals_.push_back({packet, {digest, now}, to_bytes(message)});
    ++relayed_;
    return is_large ? Outcome::travels_alone : Outcome::queued;
}

// Queues the messages of one packet from last to first, so that they are passed on in their
// original order: the queue sends its newest message first. Go gets the same effect by handling a
// packet from last to first (net.go getNextMessage).
void Relay::queue_arrivals() {
    for (; !arrivals_.empty(); arrivals_.pop_back()) {
        const Arrival& last = arrivals_.back();
        queue_.add(last.sighting.time, std::to_string(last.sighting.digest), last.message);
    }
}

void Relay::take(std::size_t overhead, std::size_t limit, std::uint32_t transmit_limit,
                 std::vector<Bytes>& out) {
    queue_arrivals();
    if (queue_.size() == 0) return;
    core::PacketRoom room{.bytes = limit, .part_overhead = overhead, .parts = wire::compound_parts_max};
    queue_.take(room, transmit_limit, [&](BytesView message) { out.push_back(to_bytes(message)); });
    queue_.end_packet();
}

void Relay::expire(TimePoint now) {
    MEMBERLIST_ASSERT(by_digest_.size() == last_seen_.size() && by_digest_.size() <= messages_max_);
    queue_arrivals();
    while (!first_seen_.empty() && now - first_seen_.front().time >= queue_time) {
        const std::size_t before = queue_.size();
        queue_.remove(std::to_string(first_seen_.front().digest));
        dropped_ += before - queue_.size();
        first_seen_.pop_front();
    }
    while (!last_seen_.empty() && now - last_seen_.front().time >= memory_time) {
        by_digest_.erase(last_seen_.front().digest);
        last_seen_.pop_front();
    }
}

}  // namespace memberlist::messaging
