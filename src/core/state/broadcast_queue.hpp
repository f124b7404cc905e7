// BroadcastQueue: the messages still to be gossiped, each a limited number of times (Go: queue.go
// TransmitLimitedQueue).
//
// A message about a member is keyed by the member's name and replaces an older one. Messages about
// ourselves come first, and what the cluster knows already comes last. Otherwise the order is:
// least often sent, then most urgent, then longest, then newest. Taking a batch is O(k log n) and
// hardly ever allocates. When the queue is full, by number or by bytes, it drops the messages that
// it would send last, which may include the new one. After a failed allocation the queue is intact,
// but may lack messages that were to be replaced, had to make room, or would have been sent again.
// Not thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "base/function_ref.hpp"
#include "base/name_index.hpp"
#include "base/slots.hpp"
#include "core/state/description.hpp"
#include "core/state/send_order.hpp"
#include "memberlist/bytes.hpp"
#include "memberlist/operation.hpp"
#include "memberlist/time.hpp"

namespace memberlist::core {

// A byte string of fixed length. Stores up to 128 bytes in place, enough for an accusation among
// members with names of 30 bytes. As separate heap blocks, such strings would be scattered and keep
// pages in use.
class ShortText {
public:
    // Joins `first` and `second`.
    ShortText(std::string_view first, BytesView second) {
        const std::size_t size = first.size() + second.size();
        if (size > near_.size()) far_ = std::make_unique_for_overwrite<std::uint8_t[]>(size);
        std::copy(second.begin(), second.end(), std::copy_n(as_bytes(first).data(), first.size(), data()));
    }

    std::uint8_t* data() { return far_ ? far_.get() : near_.data(); }
    const std::uint8_t* data() const { return far_ ? far_.get() : near_.data(); }

private:
    std::unique_ptr<std::uint8_t[]> far_;
    std::array<std::uint8_t, 128> near_;
};

// How early a queued message is sent. Go has no urgency. In a large Go cluster in trouble,
// suspicions thus crowd out the shorter refutations that would end them, and a node's own
// refutation or leave waits behind everything else.
enum class Urgency : std::uint8_t {
    own,      ///< News about ourselves: sent first, however often it has been sent.
    prompt,   ///< Alive messages and leaves.
    patient,  ///< Accusations. Their timeouts are long anyway.
    old,      ///< What the cluster knows already: sent only in the room that all others leave.
};

// The room that is left in a packet.
struct PacketRoom {
    std::size_t bytes = 0;          ///< Bytes left for messages, including their overhead.
    std::size_t part_overhead = 0;  ///< Bytes that each message takes besides its own.
    std::size_t parts = 0;          ///< How many more messages the packet may hold.
};

class BroadcastQueue {
public:
    struct Limits {
        std::size_t messages;                 ///< The most messages in the queue; at least 1.
        std::size_t bytes = 2 * 1024 * 1024;  ///< The most bytes of all messages and their names.
        // At LAN settings, 2 MiB take over half an hour to gossip among 10,000 members, so a
        // push/pull brings anything beyond them sooner.
    };

    explicit BroadcastQueue(Limits limits, const HashKey& hash_key = {})
        : limits_(limits), by_name_(hash_key) {}

    // Queues `message` and replaces the one queued under `name`, if any. take_finished() reports
    // `waiter` once the message has been sent often enough, dropped or replaced.
    void add(TimePoint now, std::string_view name, BytesView message, Urgency urgency = Urgency::patient,
             const std::optional<OpId>& waiter = std::nullopt) {
        add(now, hashed(name), message, urgency, waiter);
    }
    void add(TimePoint now, const HashedName& name, BytesView message, Urgency urgency,
             const std::optional<OpId>& waiter);
    // Queues the alive message about `member`, which has `message_bytes` when encoded. The queue
    // shares the description, and encodes the message each time that it is sent.
    void add_alive(TimePoint now, const Description& member, std::uint32_t name_hash,
                   std::uint32_t incarnation, std::size_t message_bytes, Urgency urgency);
    HashedName hashed(std::string_view name) const { return by_name_.hashed(name); }

    // Doubles the transmit limit of the message queued under `name`, if any.
    void send_twice_as_often(std::string_view name) {
        if (const auto item = find(hashed(name)); item != none) items_[item].rounds = 2;
    }
    // Gives the message queued under `name`, if any, Urgency::old.
    void mark_as_old(const HashedName& name);
    // Removes the message queued under `name`, if any, and reports its waiter.
    void remove(std::string_view name);
    // Removes the message that would be sent last and reports its waiter. The queue must not be
    // empty. Go: Prune, one message at a time.
    void remove_last();

    // Passes each message that fits into `room` to `on_message`, and deducts it from `room`.
    // Removes a message after `transmit_limit` transmissions; 0 counts as 1, as in Go. Other
    // messages are not passed again before end_packet().
    void take(PacketRoom& room, std::uint32_t transmit_limit,
              FunctionRef<void(BytesView message)> on_message);
    void end_packet() {
        if (!sent_.empty()) put_back_sent();
    }

    // Reports `waiter` as finished although its message could not be queued at all.
    void finish_unsent(OpId waiter);

    // Appends to `out` the operations finished since the last call.
    void take_finished(std::vector<OpId>& out);
    bool has_finished() const { return !finished_.empty(); }

    // The number of queued messages. Do not call this or the next accessors between take() and
    // end_packet().
    std::size_t size() const { return items_.size(); }
    // Bytes of the queued messages and their names.
    std::size_t bytes() const { return bytes_; }
    // Like bytes(), but without the messages of Urgency::old.
    std::size_t news_bytes() const { return bytes_ - old_bytes_; }
    // When the oldest message was added.
    std::optional<TimePoint> oldest() const {
        return oldest_ == none ? std::nullopt : std::optional(items_[oldest_].added);
    }
    // Messages that were not sent often enough because the queue was full.
    std::uint64_t dropped() const { return dropped_; }

    // The index by name, for tests.
    const NameIndex& by_name() const { return by_name_; }

private:
    static constexpr std::uint32_t none = 0xffffffff;

    struct Text {
        Text(std::string_view name, BytesView message) : bytes(name, message), name_bytes(name.size()) {}
        std::uint8_t* message() { return bytes.data() + name_bytes; }

        ShortText bytes;  // the name, then the message
        std::size_t name_bytes;
        std::optional<OpId> waiter;
    };
    // A queued message. It is either stored in `texts_`, or is an alive message that is encoded
    // from `member` and `incarnation` each time that it is sent.
    struct Item {
        Description member = Description::none();
        std::uint32_t incarnation = 0;
        std::uint32_t text = none;
        std::uint32_t name_hash = 0;
        std::uint32_t message_bytes = 0;
        // enqueue() sets the fields from here on.
        std::uint64_t id = 0;  // the newer, the higher
        TimePoint added{};
        std::uint32_t transmits = 0;
        Urgency urgency{};
        // The message is sent this many times as often as the transmit limit says.
        std::uint8_t rounds = 1;
        // Links to the neighboring items in a list of all items, ordered by age.
        std::uint32_t older = none;
        std::uint32_t newer = none;
    };

    std::string_view name_of(const Item& item) const;
    BytesView message_of(const Item& item);
    // find() and claim_item() return an index into `items_`, or `none`.
    std::uint32_t find(const HashedName& name) const;
    std::uint32_t claim_item(const HashedName& name, std::size_t message_bytes, Urgency urgency);
    void enqueue(std::uint32_t item, TimePoint now, Urgency urgency);
    void put_back_sent();
    Place place_of(std::uint32_t item) const;
    bool make_room_for(std::size_t bytes, Urgency urgency);
    void unlink(const Item& item);
    void erase(std::uint32_t item);
    void release(std::uint32_t item, std::size_t name_bytes);
    void drop(std::uint32_t item);
    void finish(const Item& item);

    Limits limits_;
    Slots<Item> items_;
    Slots<Text> texts_;
    Bytes encoded_;  // scratch buffer for encoding alive messages
    NameIndex by_name_;
    SendOrder order_;  // the send order of all items not in `sent_`
    // The items sent in the current packet. end_packet() returns them to `order_`.
    std::vector<Place> sent_;
    std::uint32_t oldest_ = none;
    std::uint32_t newest_ = none;
    // Operations for take_finished(). Its capacity covers the waiters of all queued messages.
    std::vector<OpId> finished_;
    std::size_t waiters_ = 0;  // how many queued messages have a waiter
    std::size_t bytes_ = 0;
    std::size_t old_bytes_ = 0;  // the part of `bytes_` with Urgency::old
    std::size_t shortest_ = 0;   // a lower bound on the size of queued messages
    std::uint64_t next_id_ = 0;
    std::uint64_t dropped_ = 0;
};

// How often a message is sent in a cluster of `members` (Go: util.go retransmitLimit).
std::uint32_t retransmit_limit(std::uint32_t retransmit_mult, std::size_t members);

}  // namespace memberlist::core
