#include "core/state/broadcast_queue.hpp"

#include <algorithm>
#include <new>
#include <utility>

#include "base/assert.hpp"
#include "base/reserve_room.hpp"
#include "core/state/alive_message.hpp"
#include "wire/encode.hpp"

namespace memberlist::core {

namespace {

// Lower tiers are sent first. Tier 0 is news about ourselves. Then come two tiers, prompt and
// patient, for each number of transmissions so far. Old news comes last.
std::uint32_t tier_of(Urgency urgency, std::uint32_t transmits) {
    if (urgency == Urgency::own) return 0;
    constexpr std::uint32_t first_old_tier = 1U << 31;
    if (urgency == Urgency::old) return first_old_tier + transmits;
    return 1 + 2 * transmits + (urgency == Urgency::prompt ? 0 : 1);
}

}  // namespace

Place BroadcastQueue::place_of(std::uint32_t item) const {
    const Item& queued = items_[item];
    return {.tier = tier_of(queued.urgency, queued.transmits),
            .size = queued.message_bytes,
            .id = queued.id,
            .item = item};
}

std::string_view BroadcastQueue::name_of(const Item& item) const {
    if (item.text == none) return item.member.name();
    const Text& text = texts_[item.text];
    return as_text({text.bytes.data(), text.name_bytes});
}

// Returns the encoded message. The view is valid until the next call.
BytesView BroadcastQueue::message_of(const Item& item) {
    if (item.text != none) return {texts_[item.text].message(), item.message_bytes};
    encoded_.clear();
    wire::encode(*AliveMessage(item.member, item.incarnation), encoded_);
    MEMBERLIST_ASSERT(encoded_.size() == item.message_bytes);
    return encoded_;
}

std::uint32_t BroadcastQueue::find(const HashedName& name) const {
    return by_name_.find(name, [this](std::uint32_t item) { return name_of(items_[item]); }).value_or(none);
}

void BroadcastQueue::add(TimePoint now, const HashedName& name, BytesView message, Urgency urgency,
                         const std::optional<OpId>& waiter) {
    if (waiter) reserve_room(finished_, waiters_ + 1);
    const auto item = claim_item(name, message.size(), urgency);
    if (item == none) {
        if (waiter) finished_.push_back(*waiter);
        return;
    }
    Item& queued = items_[item];
    if (queued.text != none) {
        std::copy(message.begin(), message.end(), texts_[queued.text].message());
        texts_[queued.text].waiter.reset();
    } else {
        try {
            queued.text = texts_.insert(name.text, message);
        } catch (const std::bad_alloc&) {
            release(item, name.text.size());
            throw;
        }
        queued.member = Description::none();
    }
    enqueue(item, now, urgency);
    if (!waiter) return;
    texts_[queued.text].waiter = waiter;
    ++waiters_;
}

void BroadcastQueue::add_alive(TimePoint now, const Description& member, std::uint32_t name_hash,
                               std::uint32_t incarnation, std::size_t message_bytes, Urgency urgency) {
    if (encoded_.capacity() < message_bytes) encoded_.reserve(2 * message_bytes);
    const auto item = claim_item({member.name(), name_hash}, message_bytes, urgency);
    if (item == none) return;
    Item& queued = items_[item];
    if (queued.text != none) texts_.erase(std::exchange(queued.text, none));
    if (!queued.member.is_shared_with(member)) queued.member = member;
    queued.incarnation = incarnation;
    enqueue(item, now, urgency);
}

// Returns the item for a new message, to be filled in and passed to enqueue() or release(); `none`
// if the queue has no room. It is the item of the replaced message if that has the same size.
std::uint32_t BroadcastQueue::claim_item(const HashedName& name, std::size_t message_bytes, Urgency urgency) {
    end_packet();  // has no effect unless an exception ended the last packet
    shortest_ = size() == 0 ? message_bytes : std::min(shortest_, message_bytes);
    const auto old = find(name);
    if (old != none && items_[old].message_bytes == message_bytes) {
        order_.erase(place_of(old));
        finish(items_[old]);
        unlink(items_[old]);
        return old;
    }
    by_name_.reserve(by_name_.size() + 1);
    if (old != none) drop(old);
    const std::size_t bytes = name.text.size() + message_bytes;
    if (!make_room_for(bytes, urgency)) return none;
    const std::uint32_t item = items_.insert(
        Item{.name_hash = name.hash, .message_bytes = static_cast<std::uint32_t>(message_bytes)});
    by_name_.insert(name, item);
    bytes_ += bytes;
    return item;
}

void BroadcastQueue::enqueue(std::uint32_t item, TimePoint now, Urgency urgency) {
    Item& queued = items_[item];
    queued.id = next_id_++;
    queued.added = now;
    queued.transmits = 0;
    queued.urgency = urgency;
    queued.rounds = 1;
    queued.older = newest_;
    queued.newer = none;
    (newest_ == none ? oldest_ : items_[newest_].newer) = item;
    newest_ = item;
    if (urgency == Urgency::old) old_bytes_ += name_of(queued).size() + queued.message_bytes;
    try {
        order_.insert(place_of(item));
    } catch (const std::bad_alloc&) {
        erase(item);
        throw;
    }
}

// Returns false if the new message must stay out, because everything queued is more urgent or
// because the message is too large for any queue.
bool BroadcastQueue::make_room_for(std::size_t bytes, Urgency urgency) {
    const bool can_fit = bytes <= limits_.bytes;
    while (!can_fit || size() >= limits_.messages || bytes_ + bytes > limits_.bytes) {
        ++dropped_;
        if (!can_fit || order_.last().tier < tier_of(urgency, 0)) return false;
        remove_last();
    }
    return true;
}

void BroadcastQueue::mark_as_old(const HashedName& name) {
    end_packet();
    const auto item = find(name);
    if (item == none) return;
    order_.erase(place_of(item));
    unlink(items_[item]);
    enqueue(item, items_[item].added, Urgency::old);
}

void BroadcastQueue::remove_last() {
    end_packet();
    drop(order_.last().item);
}

void BroadcastQueue::remove(std::string_view name) {
    end_packet();
    if (const auto old = find(hashed(name)); old != none) drop(old);
}

void BroadcastQueue::take(PacketRoom& room, std::uint32_t transmit_limit,
                          FunctionRef<void(BytesView)> on_message) {
    std::uint32_t tier = 0;
    SendOrder::Position next;
    while (room.parts > 0 && room.bytes > room.part_overhead) {
        // Find the longest message of this tier that fits, and the newest of equally long ones.
        // Usually it directly follows the message taken last, so no search is needed.
        const auto fits = static_cast<std::uint32_t>(room.bytes - room.part_overhead);
        if (fits < shortest_) break;
        const Place* found = order_.at(next);
        if (found == nullptr || (found->tier == tier && found->size > fits)) {
            next = order_.seek(Place::before_all(tier, fits));
            found = order_.at(next);
        }
        if (found == nullptr) break;
        if (found->tier != tier) {
            tier = found->tier;
            continue;
        }
        if (sent_.size() == sent_.capacity()) reserve_room(sent_);
        Place place = *found;
        Item& item = items_[place.item];
        on_message(message_of(item));
        room.bytes -= room.part_overhead + place.size;
        --room.parts;
        order_.erase(next);
        if (++item.transmits >= std::uint64_t{transmit_limit} * item.rounds) {
            finish(item);
            erase(place.item);
        } else {
            place.tier = tier_of(item.urgency, item.transmits);
            sent_.push_back(place);
        }
    }
}

void BroadcastQueue::put_back_sent() {
    for (std::span<const Place> rest = sent_; !rest.empty();) {
        try {
            rest = rest.subspan(order_.insert(rest));
        } catch (const std::bad_alloc&) {
            ++dropped_;
            finish(items_[rest.front().item]);
            erase(rest.front().item);
            rest = rest.subspan(1);
        }
    }
    sent_.clear();
}

void BroadcastQueue::finish_unsent(OpId waiter) {
    reserve_room(finished_, waiters_ + 1);
    finished_.push_back(waiter);
}

void BroadcastQueue::take_finished(std::vector<OpId>& out) {
    out.insert(out.end(), finished_.begin(), finished_.end());
    finished_.clear();
}

// --- a single item -------------------------------------------------------------------------------

void BroadcastQueue::unlink(const Item& item) {
    if (item.urgency == Urgency::old) old_bytes_ -= name_of(item).size() + item.message_bytes;
    (item.older == none ? oldest_ : items_[item.older].newer) = item.newer;
    (item.newer == none ? newest_ : items_[item.newer].older) = item.older;
}

// Removes an item that is still in `order_`, and reports its waiter.
void BroadcastQueue::drop(std::uint32_t item) {
    order_.erase(place_of(item));
    finish(items_[item]);
    erase(item);
}

// Removes an item that is no longer in `order_`.
void BroadcastQueue::erase(std::uint32_t item) {
    unlink(items_[item]);
    release(item, name_of(items_[item]).size());
}

// Undoes claim_item().
void BroadcastQueue::release(std::uint32_t item, std::size_t name_bytes) {
    const Item& gone = items_[item];
    MEMBERLIST_ASSERT(bytes_ >= name_bytes + gone.message_bytes);
    bytes_ -= name_bytes + gone.message_bytes;
    by_name_.erase(gone.name_hash, item);
    if (gone.text != none) texts_.erase(gone.text);
    items_.erase(item);
    by_name_.shrink();
}

void BroadcastQueue::finish(const Item& item) {
    if (item.text == none || !texts_[item.text].waiter) return;
    MEMBERLIST_ASSERT(waiters_ > 0);
    finished_.push_back(*texts_[item.text].waiter);
    --waiters_;
}

std::uint32_t retransmit_limit(std::uint32_t retransmit_mult, std::size_t members) {
    std::uint32_t digits = 0;  // ceil(log10(members + 1))
    for (; members > 0; members /= 10) ++digits;
    return retransmit_mult * digits;
}

}  // namespace memberlist::core
