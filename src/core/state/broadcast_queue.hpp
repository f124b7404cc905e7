// BroadcastQueue: the messages still to be gossiped, each a limited number of times (Go: queue.go
// TransmitLimitedQueue).
//
// A message about a member is keyed by the member's name and replaces an older one. News about
// ourselves comes first. The order of the others is: least often sent, then most urgent, then
// longest, then newest. Taking a batch is O(k log n) and hardly ever allocates. When the queue is
// full, by number or by bytes, it drops the messages that it would send last, which may include the
// new one. After a failed allocation the queue is intact, but may lack messages that were to be
// replaced, had to make room, or would have been sent again. Not thread-safe.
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
#include "core/state/send_order.hpp"
#include "memberlist/bytes.hpp"
#include "memberlist/operation.hpp"
#include "memberlist/time.hpp"

namespace memberlist::core {

// A byte string of fixed length. Stores up to 88 bytes in place, enough for news about a member
// with a name of up to 16 bytes, an IPv4 address and no metadata. As separate heap blocks, such
// strings would be scattered and keep pages in use.
class ShortText {
public:
    // Joins `first` and `second`.
    ShortText(std::string_view first, BytesView second) {
        const std::size_t size = first.size() + second.size();
        if (size > near_.size()) far_ = std::make_unique_for_overwrite<std::uint8_t[]>(size);
        std::copy(second.begin(), second.end(), std::copy(first.begin(), first.end(), data()));
    }

    std::uint8_t* data() { return far_ ? far_.get() : near_.data(); }
    const std::uint8_t* data() const { return far_ ? far_.get() : near_.data(); }

private:
    std::unique_ptr<std::uint8_t[]> far_;
    std::array<std::uint8_t, 88> near_;
};

// Go has no urgency. In a large cluster in trouble, suspicions then crowd out the shorter
// refutations that would end them, and our own refutation or leave waits behind everything else.
enum class Urgency : std::uint8_t {
    own,      ///< News about ourselves: sent first, however often it has been sent.
    prompt,   ///< Alive messages and leaves.
    patient,  ///< Accusations. Their timeouts are long anyway.
};

// The room that is left in a packet.
struct PacketRoom {
    std::size_t bytes = 0;          ///< For messages including their overhead.
    std::size_t part_overhead = 0;  ///< Added by each message.
    std::size_t parts = 0;          ///< Messages that still fit by count.
};

class BroadcastQueue {
public:
    struct Limits {
        std::size_t messages;                 ///< At least 1.
        std::size_t bytes = 2 * 1024 * 1024;  ///< Of all messages and their names.
    };

    explicit BroadcastQueue(Limits limits, const HashKey& hash_key = {})
        : limits_(limits), by_name_(hash_key) {}

    // Queues `message` and replaces the one queued under `name`, if any. take_finished() reports
    // `waiter` once the message has been sent often enough, dropped or replaced.
    void add(TimePoint now, std::string_view name, BytesView message, Urgency urgency = Urgency::patient,
             std::optional<OpId> waiter = std::nullopt) {
        add(now, hashed(name), message, urgency, waiter);
    }
    void add(TimePoint now, const HashedName& name, BytesView message, Urgency urgency,
             std::optional<OpId> waiter);
    HashedName hashed(std::string_view name) const { return by_name_.hashed(name); }

    // Doubles the transmit limit of the message queued under `name`, if any.
    void send_twice_as_often(std::string_view name) {
        if (const auto item = find(hashed(name))) items_[*item].rounds = 2;
    }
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

    // Passes each queued message to `change`, the oldest first, which may change its bytes.
    void change_messages(FunctionRef<void(std::span<std::uint8_t> message)> change);

    // Reports an operation as finished whose message cannot be queued at all.
    void finish_unsent(OpId waiter);

    // Appends to `out` the operations finished since the last call.
    void take_finished(std::vector<OpId>& out);
    bool has_finished() const { return !finished_.empty(); }

    // Call these between packets only.
    std::size_t size() const { return items_.size(); }
    // Bytes of the queued messages and their names.
    std::size_t bytes() const { return bytes_; }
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

    struct Item {
        ShortText text;  // the name, then the message
        std::uint32_t name_bytes;
        std::uint32_t message_bytes;
        std::uint64_t id;  // the newer, the higher
        TimePoint added;
        std::optional<OpId> waiter;
        std::uint32_t transmits;
        Urgency urgency;
        std::uint8_t rounds = 1;  // multiplies the transmit limit
        // The items before and after it by age.
        std::uint32_t older = none;
        std::uint32_t newer = none;

        std::string_view name() const { return as_text({text.data(), name_bytes}); }
        BytesView message() const { return {text.data() + name_bytes, message_bytes}; }
        std::size_t bytes() const { return std::size_t{name_bytes} + message_bytes; }
    };

    std::optional<std::uint32_t> find(const HashedName& name) const;
    void replace(std::uint32_t item, TimePoint now, BytesView message, Urgency urgency,
                 std::optional<OpId> waiter);
    void put_back_sent();
    Place place_of(std::uint32_t item) const;
    bool make_room_for(const Item& newcomer);
    void link_newest(std::uint32_t item);
    void unlink(const Item& item);
    void erase(std::uint32_t item);
    void drop(std::uint32_t item);
    void finish(const Item& item);

    Limits limits_;
    Slots<Item> items_;
    NameIndex by_name_;
    SendOrder order_;          // of all items except those in `sent_`
    std::vector<Place> sent_;  // in the current packet; end_packet() returns them to `order_`
    std::uint32_t oldest_ = none;
    std::uint32_t newest_ = none;
    std::vector<OpId> finished_;  // has room for the waiters of all queued messages
    std::size_t waiters_ = 0;     // of queued messages
    std::size_t bytes_ = 0;
    std::size_t shortest_ = 0;  // no queued message is shorter; one as long may be gone
    std::uint64_t next_id_ = 0;
    std::uint64_t dropped_ = 0;
};

// How often a message is sent in a cluster of `members` (Go: util.go retransmitLimit).
std::uint32_t retransmit_limit(std::uint32_t retransmit_mult, std::size_t members);

}  // namespace memberlist::core
