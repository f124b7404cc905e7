// Relay: passes on, by gossip, user messages that this node does not understand (Config::relay).
//
// A message is queued when it is first seen, and remembered by its keyed hash until it has not
// arrived for `memory_time`. Three rules keep relays from passing a message around forever: every
// arrival renews the memory, a message leaves the queue long before it can be forgotten, and a full
// memory refuses new messages instead of forgetting old ones. Not thread-safe.
//
// `by_digest_` and `last_seen_` always hold the same messages, at most `messages_max`.
#pragma once

#include <chrono>
#include <cstdint>
#include <list>
#include <map>
#include <vector>

#include "base/keyed_hash.hpp"
#include "core/state/broadcast_queue.hpp"

namespace memberlist::messaging {

class Relay {
public:
    static constexpr Duration queue_time = std::chrono::seconds(10);
    static constexpr Duration memory_time = std::chrono::minutes(1);

    enum class Outcome : std::uint8_t { queued, travels_alone, repeated, too_large, memory_full };

    // `messages_max`: the most messages remembered. `message_bytes_max`: the largest message that
    // fits a gossip packet. `has_large_packets`: a larger message can travel in a packet of its
    // own.
    Relay(std::size_t messages_max, std::size_t message_bytes_max, const HashKey& hash_key = {},
          bool has_large_packets = false)
        : queue_({.messages = messages_max}, hash_key),
          messages_max_(messages_max),
          message_bytes_max_(message_bytes_max),
          hash_key_(hash_key),
          has_large_packets_(has_large_packets) {}

    // Messages with the same number `packet` have arrived together, and keep their order.
    Outcome add(TimePoint now, std::uint64_t packet, BytesView message);
    // Same as Delegate::broadcasts(), but appends to `out`.
    void take(std::size_t overhead, std::size_t limit, std::uint32_t transmit_limit, std::vector<Bytes>& out);
    // Drops messages that have been queued for `queue_time`, and forgets messages that have not
    // arrived for `memory_time`.
    void expire(TimePoint now);

    std::size_t size() const { return queue_.size() + arrivals_.size(); }
    std::uint64_t relayed() const { return relayed_; }
    // How many messages were not relayed, or fewer times than intended; reported as
    // Stats::relayed_messages_dropped.
    std::uint64_t dropped() const { return dropped_ + queue_.dropped(); }

private:
    struct Sighting {
        std::uint64_t digest = 0;
        TimePoint time;
    };
    using Sightings = std::list<Sighting>;
    struct Arrival {
        std::uint64_t packet = 0;
        Sighting sighting;
        Bytes message;
    };

    void queue_arrivals();

    std::vector<Arrival> arrivals_;  // the messages of the latest packet, until they enter `queue_`
    // Each message is queued under its keyed hash.
    core::BroadcastQueue queue_;
    const std::size_t messages_max_;
    const std::size_t message_bytes_max_;
    const HashKey hash_key_;
    const bool has_large_packets_;
    Sightings first_seen_;  // The messages that first arrived within `queue_time`, oldest first.
    Sightings last_seen_;   // The messages that last arrived within `memory_time`, oldest first.

    // Finds a message's entry in `last_seen_`.
    std::map<std::uint64_t, Sightings::iterator> by_digest_;
    std::uint64_t relayed_ = 0;
    std::uint64_t dropped_ = 0;
};

}  // namespace memberlist::messaging
