#include "messaging/topic_broadcasts.hpp"

#include <algorithm>

namespace memberlist::messaging {

namespace {

// Prefixes the length, so that concatenated texts are unambiguous.
std::string with_length(std::string_view text) { return (std::to_string(text.size()) + " ").append(text); }

}  // namespace

std::string name_in_queue(const TopicEnvelope& envelope) {
    const std::string name = with_length(envelope.sender) + with_length(envelope.topic);
    if (envelope.key.empty()) return name + std::to_string(*envelope.number);
    return (name + "=").append(envelope.key);
}

Novelty SeenNumbers::see(std::uint64_t number) {
    if (number <= stale_up_to_) return Novelty::stale;
    auto range = std::ranges::lower_bound(ranges_, number, {}, &Range::last);
    if (range != ranges_.end() && range->first <= number) return Novelty::repeated;
    if (range == ranges_.end() || range->first - 1 != number) range = ranges_.insert(range, {number, number});
    range->first = number;
    if (range != ranges_.begin() && std::prev(range)->last == number - 1) {
        std::prev(range)->last = range->last;
        ranges_.erase(range);
    }
    if (ranges_.size() > ranges_max) stale_up_to_ = ranges_.front().last;
    if (highest() > window) stale_up_to_ = std::max(stale_up_to_, highest() - window);
    ranges_.erase(ranges_.begin(), std::ranges::upper_bound(ranges_, stale_up_to_, {}, &Range::last));
    return Novelty::news;
}

Novelty TopicBroadcasts::add(TimePoint now, const TopicEnvelope& envelope, BytesView message) {
    const Novelty novelty = senders_[std::string(envelope.sender)].see(*envelope.number);
    if (novelty != Novelty::news) return novelty;
    const std::string name = name_in_queue(envelope);
    if (!envelope.key.empty() && !is_newest(name, *envelope.number)) return Novelty::replaced;
    if (message.size() <= message_bytes_max_) {
        queue_.add(now, name, message);
    } else {
        ++too_large_;
    }
    return Novelty::news;
}

bool TopicBroadcasts::is_newest(const std::string& name, std::uint64_t number) {
    if (const auto known = newest_.find(name); known != newest_.end()) {
        if (number < known->second.number) return false;
        known->second.number = number;
        use_.splice(use_.end(), use_, known->second.use);
        return true;
    }
    Names use(1);  // allocated first, so that std::bad_alloc changes nothing
    const auto added = newest_.emplace(name, Newest{number, use.begin()}).first;
    use.front() = added->first;
    use_.splice(use_.end(), use);
    if (newest_.size() > keys_max_) {
        newest_.erase(newest_.find(use_.front()));
        use_.pop_front();
    }
    return true;
}

void TopicBroadcasts::take(std::size_t overhead, std::size_t limit, std::uint32_t transmit_limit,
                           std::vector<Bytes>& out) {
    queue_.take(overhead, limit, transmit_limit, out);
}

void TopicBroadcasts::add_own(TimePoint now, const TopicEnvelope& envelope, BytesView message, OpId waiter) {
    queue_.add(now, name_in_queue(envelope), message, waiter);
}

std::uint64_t TopicBroadcasts::highest_number(const std::string& sender) const {
    const auto found = senders_.find(sender);
    return found == senders_.end() ? 0 : found->second.highest();
}

void TopicBroadcasts::forget(const std::string& sender) {
    senders_.erase(sender);
    const std::string prefix = with_length(sender);
    auto key = newest_.lower_bound(prefix);
    while (key != newest_.end() && key->first.starts_with(prefix)) {
        use_.erase(key->second.use);
        key = newest_.erase(key);
    }
}

}  // namespace memberlist::messaging
