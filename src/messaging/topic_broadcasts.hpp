// TopicBroadcasts: queues topic broadcasts for gossip, both our own and those received from others.
//
// Memberlist's gossip carries a user message from one node to a few others and no further (Serf
// also relays its events itself). A node that receives a broadcast for the first time therefore
// queues it and sends it up to as many times as membership news. Memory is bounded, provided
// forget() is called for every sender that is no longer a member. Not thread-safe.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <string>
#include <vector>

#include "base/keyed_hash.hpp"
#include "messaging/topic_envelope.hpp"
#include "messaging/topic_queue.hpp"

namespace memberlist::messaging {

// Classifies an incoming broadcast.
enum class Novelty : std::uint8_t {
    news,      ///< Not received before.
    repeated,  ///< Received before. Gossip delivers most broadcasts several times.
    stale,     ///< Older than the numbers that SeenNumbers remembers.
    replaced,  ///< Older than another broadcast with the same key, which arrived first.
};

// Recognizes repeated broadcasts of one sender.
//
// Remembers which of the last `window` numbers have arrived, as ranges. Older numbers are stale, so
// no broadcast circulates forever. Numbers below the newest `ranges_max` ranges are stale too.
class SeenNumbers {
public:
    static constexpr std::size_t window = 65'536;
    static constexpr std::size_t ranges_max = 1'024;

    // Classifies `number`, which is at least 1, and records it as received.
    Novelty see(std::uint64_t number);
    std::uint64_t highest() const { return ranges_.empty() ? 0 : ranges_.back().last; }

private:
    struct Range {
        std::uint64_t first = 0;
        std::uint64_t last = 0;
    };

    std::vector<Range> ranges_;  // ascending, with gaps between them
    std::uint64_t stale_up_to_ = 0;
};

// The name of a broadcast in the TopicQueue. It consists of the sender, the topic, and the
// application's key or, without a key, the broadcast's number.
std::string name_in_queue(const TopicEnvelope& envelope);

class TopicBroadcasts {
public:
    // `queued_max`: the most messages queued, and the most keys remembered. `message_bytes_max`:
    // the largest message that fits a gossip packet.
    TopicBroadcasts(std::size_t queued_max, std::size_t message_bytes_max, const HashKey& hash_key = {})
        : queue_(queued_max),
          keys_max_(queued_max),
          message_bytes_max_(message_bytes_max),
          senders_(0, KeyedHash(hash_key)) {}

    // Queues `message` if it is new, replacing any queued message with the same sender, topic and
    // key. `envelope` is its decoded envelope, which must have a number. A message too large for
    // our gossip packets, for example one received over a stream or from a node with larger
    // packets, counts as dropped.
    Novelty add(TimePoint now, const TopicEnvelope& envelope, BytesView message);

    // Same as Delegate::broadcasts(), but appends to `out`.
    void take(std::size_t overhead, std::size_t limit, std::uint32_t transmit_limit, std::vector<Bytes>& out);

    // Queues a broadcast of ours. take_finished() reports `waiter` when it has left the queue.
    void add_own(TimePoint now, const TopicEnvelope& envelope, BytesView message, OpId waiter);
    void take_finished(std::vector<OpId>& out) { queue_.take_finished(out); }
    const TopicQueue& queue() const { return queue_; }

    // The highest number received from `sender`; 0 if there is none.
    std::uint64_t highest_number(const std::string& sender) const;

    // Forgets the numbers and keys of `sender`, so a returning node may start counting anywhere.
    // Queued messages stay.
    void forget(const std::string& sender);

    std::size_t size() const { return queue_.size(); }
    // Messages not passed on, because they were evicted from a full queue or were too large.
    std::uint64_t dropped() const { return queue_.dropped() + too_large_; }

    // Lets tests check how the senders' names spread over the hash table's buckets.
    const NameTable<SeenNumbers>& senders() const { return senders_; }

private:
    using Names = std::list<std::string_view>;
    struct Newest {
        std::uint64_t number;
        Names::iterator use;  // position in `use_`
    };

    bool is_newest(const std::string& name, std::uint64_t number);

    TopicQueue queue_;
    std::size_t keys_max_;
    std::size_t message_bytes_max_;
    std::uint64_t too_large_ = 0;
    NameTable<SeenNumbers> senders_;
    // The highest number received for each name_in_queue(). Only for broadcasts with a key.
    std::map<std::string, Newest, std::less<>> newest_;
    // The keys of `newest_`, least recently broadcast first.
    Names use_;
};

}  // namespace memberlist::messaging
