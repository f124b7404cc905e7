#include "core/state/broadcast_queue.hpp"

#include <algorithm>
#include <cmath>
#include <new>

#include "base/reserve_room.hpp"

namespace memberlist::core {

namespace {

// Tier 0 is news about ourselves. After it come two tiers for each number of transmissions.
std::uint32_t tier_of(Urgency urgency, std::uint32_t transmits) {
    if (urgency == Urgency::own) return 0;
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

std::optional<std::uint32_t> BroadcastQueue::find(const HashedName& name) const {
    return by_name_.find(name, [this](std::uint32_t item) { return items_[item].name(); });
}

void BroadcastQueue::add(TimePoint now, const HashedName& name, BytesView message, Urgency urgency,
                         std::optional<OpId> waiter) {
    end_packet();  // has no effect unless an exception ended the last packet
    if (waiter) reserve_room(finished_, waiters_ + 1);
    shortest_ = size() == 0 ? message.size() : std::min(shortest_, message.size());
    const auto old = find(name);
    if (old && items_[*old].message_bytes == message.size())
        return replace(*old, now, message, urgency, waiter);
    Item item{.text = ShortText(name.text, message),
              .name_bytes = static_cast<std::uint32_t>(name.text.size()),
              .message_bytes = static_cast<std::uint32_t>(message.size()),
              .id = next_id_++,
              .added = now,
              .waiter = waiter,
              .transmits = 0,
              .urgency = urgency};
    by_name_.reserve(by_name_.size() + 1);

    if (old) drop(*old);
    if (!make_room_for(item)) {
        if (waiter) finished_.push_back(*waiter);
        return;
    }
    const std::uint32_t added = items_.insert(std::move(item));
    try {
        order_.insert(place_of(added));
    } catch (const std::bad_alloc&) {
        items_.erase(added);
        throw;
    }
    by_name_.insert(name, added);
    link_newest(added);
    bytes_ += items_[added].bytes();
    waiters_ += waiter ? 1U : 0U;
}

// Replaces a queued message by one of the same size, which needs no more room in the queue.
void BroadcastQueue::replace(std::uint32_t item, TimePoint now, BytesView message, Urgency urgency,
                             std::optional<OpId> waiter) {
    Item& queued = items_[item];
    order_.erase(place_of(item));
    finish(queued);
    unlink(queued);
    std::copy(message.begin(), message.end(), queued.text.data() + queued.name_bytes);
    queued.id = next_id_++;
    queued.added = now;
    queued.waiter = waiter;
    queued.transmits = 0;
    queued.urgency = urgency;
    queued.rounds = 1;
    queued.newer = none;
    link_newest(item);
    try {
        order_.insert(place_of(item));
    } catch (const std::bad_alloc&) {
        erase(item);
        throw;
    }
    waiters_ += waiter ? 1U : 0U;
}

// Returns false if the new message must stay out, because everything queued is more urgent or
// because the message is too large for any queue.
bool BroadcastQueue::make_room_for(const Item& newcomer) {
    const bool can_fit = newcomer.bytes() <= limits_.bytes;
    while (!can_fit || size() >= limits_.messages || bytes_ + newcomer.bytes() > limits_.bytes) {
        ++dropped_;
        if (!can_fit || order_.last().tier < tier_of(newcomer.urgency, 0)) return false;
        remove_last();
    }
    return true;
}

void BroadcastQueue::remove_last() {
    end_packet();
    drop(order_.last().item);
}

void BroadcastQueue::remove(std::string_view name) {
    end_packet();
    if (const auto old = find(hashed(name))) drop(*old);
}

void BroadcastQueue::take(PacketRoom& room, std::uint32_t transmit_limit,
                          FunctionRef<void(BytesView)> on_message) {
    std::uint32_t tier = 0;
    SendOrder::Position next;
    while (room.parts > 0 && room.bytes > room.part_overhead) {
        // The longest message of this tier that fits; the newest of equally long ones. Mostly, it
        // follows the one before.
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
        on_message(item.message());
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

void BroadcastQueue::change_messages(FunctionRef<void(std::span<std::uint8_t>)> change) {
    for (std::uint32_t item = oldest_; item != none; item = items_[item].newer) {
        Item& queued = items_[item];
        change({queued.text.data() + queued.name_bytes, queued.message_bytes});
    }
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

void BroadcastQueue::link_newest(std::uint32_t item) {
    items_[item].older = newest_;
    (newest_ == none ? oldest_ : items_[newest_].newer) = item;
    newest_ = item;
}

void BroadcastQueue::unlink(const Item& item) {
    (item.older == none ? oldest_ : items_[item.older].newer) = item.newer;
    (item.newer == none ? newest_ : items_[item.newer].older) = item.older;
}

// Removes an item that is in the order, and reports its waiter.
void BroadcastQueue::drop(std::uint32_t item) {
    order_.erase(place_of(item));
    finish(items_[item]);
    erase(item);
}

// Removes an item that is no longer in the order.
void BroadcastQueue::erase(std::uint32_t item) {
    const Item& gone = items_[item];
    bytes_ -= gone.bytes();
    unlink(gone);
    by_name_.erase(gone.name(), item);
    items_.erase(item);
    by_name_.shrink();
}

void BroadcastQueue::finish(const Item& item) {
    if (!item.waiter) return;
    finished_.push_back(*item.waiter);
    --waiters_;
}

std::uint32_t retransmit_limit(std::uint32_t retransmit_mult, std::size_t members) {
    return retransmit_mult *
           static_cast<std::uint32_t>(std::ceil(std::log10(static_cast<double>(members) + 1)));
}

}  // namespace memberlist::core
