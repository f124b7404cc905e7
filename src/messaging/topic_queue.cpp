#include "messaging/topic_queue.hpp"

#include <algorithm>
#include <utility>

#include "wire/limits.hpp"

namespace memberlist::messaging {

void TopicQueue::add(TimePoint now, const std::string& name, BytesView message, std::optional<OpId> waiter) {
    if (const auto old = places_.find(name); old != places_.end()) erase(items_.find(old->second));
    const Place place{.transmits = 0, .serial = ++last_serial_};
    Items fresh;  // a separate map, so that `items_` and `places_` agree if memory runs out
    Item& item = fresh[place] = {.message = to_bytes(message), .added = now, .waiter = waiter};
    item.name = places_.emplace(name, place).first;
    items_.merge(fresh);
    bytes_ += name.size() + message.size();
    while (size() > messages_max_ || bytes_ > bytes_max) {
        const std::uint32_t most = items_.rbegin()->first.transmits;
        erase(first_with_at_least(most));
        if (most < owed_transmits) ++dropped_;
    }
}

void TopicQueue::take(std::size_t overhead, std::size_t room, std::uint32_t transmit_limit,
                      std::vector<Bytes>& out) {
    give_up_old_repeats();
    std::vector<Items::const_iterator> taken;
    auto next = items_.cbegin();
    for (std::size_t tried = 0; tried < wire::compound_parts_max && next != items_.end(); ++tried, ++next) {
        const Bytes& message = next->second.message;
        if (message.size() + overhead > room) continue;
        room -= message.size() + overhead;
        out.push_back(message);
        taken.push_back(next);
    }
    for (const auto& item : taken) {
        if (item->first.transmits + 1 >= transmit_limit) {
            erase(item);
            continue;
        }
        auto moved = items_.extract(item);
        ++moved.key().transmits;
        moved.mapped().name->second = moved.key();
        items_.insert(std::move(moved));
    }
}

void TopicQueue::take_finished(std::vector<OpId>& out) {
    out.insert(out.end(), finished_.begin(), finished_.end());
    finished_.clear();
}

std::optional<TimePoint> TopicQueue::owes_since() const {
    std::optional<TimePoint> since;
    for (auto item = items_.begin(); item != items_.end() && item->first.transmits < owed_transmits;
         item = first_with_at_least(item->first.transmits + 1))
        since = std::min(since.value_or(TimePoint::max()), item->second.added);
    return since;
}

TopicQueue::Items::const_iterator TopicQueue::first_with_at_least(std::uint32_t transmits) const {
    return items_.lower_bound({.transmits = transmits, .serial = 0});
}

void TopicQueue::give_up_old_repeats() {
    for (auto item = first_with_at_least(owed_transmits); item != items_.end();) {
        const bool is_old = last_serial_ - item->first.serial >= repeated_max;
        item = is_old ? erase(item) : first_with_at_least(item->first.transmits + 1);
    }
}

TopicQueue::Items::const_iterator TopicQueue::erase(Items::const_iterator item) {
    const Item& gone = item->second;
    if (gone.waiter) finished_.push_back(*gone.waiter);
    bytes_ -= gone.name->first.size() + gone.message.size();
    places_.erase(gone.name);
    return items_.erase(item);
}

}  // namespace memberlist::messaging
