// TopicBroadcasts: queues topic broadcasts for gossip, both our own and those received from others.
//
// Memberlist's gossip carries a user message from one node to a few others and no further (Serf
// also relays its events itself). A node that receives a broadcast for the first time therefore
// queues it and sends it as many times as membership news. Memory is bounded, provided forget() is
// called for every sender that is no longer a member. Not thread-safe.
#pragma once

#include <bitset>
#include <cstdint>
#include <list>
#include <map>
#include <string>
#include <vector>

#include "api/topics/topic_envelope.hpp"
#include "core/state/broadcast_queue.hpp"

namespace memberlist::api {

// Classifies an incoming broadcast.
enum class Novelty : std::uint8_t {
    news,      ///< Not received before.
    repeated,  ///< Received before, as most are.
    stale,     ///< Older than the window.
    replaced,  ///< Older than another broadcast with the same key, which arrived first.
};

// Recognizes repeated broadcasts of one sender.
//
// Remembers the last `window` numbers. Older numbers are stale, so no broadcast circulates
// forever.
class SeenNumbers {
public:
    static constexpr std::size_t window = 1'024;

    // Classifies `number` and records it as received.
    Novelty see(std::uint64_t number) {
        if (number > highest_) {
            const std::uint64_t ahead = number - highest_;
            if (ahead < window) {
                seen_ <<= ahead;
            } else {
                seen_.reset();
            }
            highest_ = number;
        }
        const std::uint64_t behind = highest_ - number;
        if (behind >= window) return Novelty::stale;
        if (seen_[behind]) return Novelty::repeated;
        seen_.set(behind);
        return Novelty::news;
    }

    std::uint64_t highest() const { return highest_; }

private:
    std::bitset<window> seen_;  // index: distance from `highest_`
    std::uint64_t highest_ = 0;
};

class TopicBroadcasts {
public:
    // `queued_max`: the most messages queued, and the most keys remembered. `message_bytes_max`:
    // the largest message that fits a gossip packet.
    TopicBroadcasts(std::size_t queued_max, std::size_t message_bytes_max, const HashKey& hash_key = {})
        : queue_({.messages = queued_max}, hash_key),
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

    // Gives each queued broadcast of `sender` a new number, in the order in which they were added.
    void renumber(std::string_view sender, FunctionRef<std::uint64_t()> next_number);

    // The highest number received from `sender`; 0 if there is none.
    std::uint64_t highest_number(const std::string& sender) const;

    // Forgets the numbers and keys of `sender`, so a returning node may start counting anywhere.
    // Queued messages stay.
    void forget(const std::string& sender);

    std::size_t size() const { return queue_.size(); }
    // Messages not passed on, because they were evicted from a full queue or were too large.
    std::uint64_t dropped() const { return queue_.dropped() + too_large_; }

    // For tests of the buckets.
    const NameTable<SeenNumbers>& senders() const { return senders_; }

private:
    using Names = std::list<std::string_view>;
    struct Newest {
        std::uint64_t number;
        Names::iterator use;  // position in `use_`
    };

    bool is_newest(const std::string& name, std::uint64_t number);

    core::BroadcastQueue queue_;
    std::size_t keys_max_;
    std::size_t message_bytes_max_;
    std::uint64_t too_large_ = 0;
    NameTable<SeenNumbers> senders_;
    std::map<std::string, Newest, std::less<>> newest_;  // by queue key; only broadcasts with a key
    // The keys of `newest_`, least recently broadcast first.
    Names use_;
};

}  // namespace memberlist::api
