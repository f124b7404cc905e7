// TopicQueue: holds the broadcasts on topics that this node still gossips, and picks those for the
// next packet.
//
// The least often sent goes first, and of those the oldest. A message is "owed" until it has had
// `owed_transmits`. Its further repeats use spare room, and are given up once `repeated_max` newer
// messages have come. A full queue drops the message that was sent most often.
//
// Go's TransmitLimitedQueue and core::BroadcastQueue prefer long and new messages, and keep all
// repeats. Under steady load, some messages never leave such a queue. Not thread-safe.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "memberlist/bytes.hpp"
#include "memberlist/operation.hpp"
#include "memberlist/time.hpp"

namespace memberlist::messaging {

class TopicQueue {
public:
    // How often every message should be sent at least. core::Gossip sends one of these copies to
    // this node's successor in a fixed order of all members, so that the message reaches everybody.
    // The other copies spread the message faster, and make up for lost packets.
    static constexpr std::uint32_t owed_transmits = 3;
    // After this many newer messages, a message is no longer repeated. Every receiver remembers at
    // least 1,024 numbers of a sender, so no receiver mistakes a repeat for a stale broadcast.
    static constexpr std::uint64_t repeated_max = 512;
    // The limit on the bytes of all queued messages and their names.
    static constexpr std::size_t bytes_max = 2 << 20;

    explicit TopicQueue(std::size_t messages_max) : messages_max_(messages_max) {}

    // Replaces the message of the same name. take_finished() reports `waiter` when the new message
    // has left the queue.
    void add(TimePoint now, const std::string& name, BytesView message, std::optional<OpId> waiter = {});
    // Appends the messages for a packet with `room` bytes, in which each message takes `overhead`
    // bytes more than its size. Removes the messages that have been sent `transmit_limit` times.
    void take(std::size_t overhead, std::size_t room, std::uint32_t transmit_limit, std::vector<Bytes>& out);
    void take_finished(std::vector<OpId>& out);

    std::size_t size() const { return items_.size(); }
    // When the oldest message that still lacks its `owed_transmits` was added.
    std::optional<TimePoint> owes_since() const;
    // How many messages a full queue has dropped before they had their `owed_transmits`.
    std::uint64_t dropped() const { return dropped_; }

private:
    struct Place {
        std::uint32_t transmits = 0;
        std::uint64_t serial = 0;
        auto operator<=>(const Place&) const = default;
    };
    using Places = std::map<std::string, Place>;
    struct Item {
        Bytes message;
        TimePoint added;
        std::optional<OpId> waiter;
        Places::iterator name{};
    };
    using Items = std::map<Place, Item>;

    Items::const_iterator first_with_at_least(std::uint32_t transmits) const;
    void give_up_old_repeats();
    Items::const_iterator erase(Items::const_iterator item);

    std::size_t messages_max_;
    Items items_;
    Places places_;  // each message's key in `items_`, by the message's name
    std::vector<OpId> finished_;
    std::size_t bytes_ = 0;
    std::uint64_t last_serial_ = 0;
    std::uint64_t dropped_ = 0;
};

}  // namespace memberlist::messaging
