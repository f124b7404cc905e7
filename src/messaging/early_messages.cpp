#include "messaging/early_messages.hpp"

#include <utility>

namespace memberlist::messaging {

bool EarlyMessages::hold(TimePoint now, std::string_view sender, UserMessage& message) {
    const std::size_t bytes = message.payload.size();
    if (entries_.size() == messages_max || bytes > bytes_max - bytes_) return false;
    std::string name(sender);  // `sender` may point into the message, which is moved below
    entries_.push_back({now, std::move(name), std::move(message)});
    bytes_ += bytes;
    return true;
}

std::vector<UserMessage> EarlyMessages::take(std::string_view sender) {
    std::vector<UserMessage> taken;
    for (auto entry = entries_.begin(); entry != entries_.end();) {
        if (entry->sender != sender) {
            ++entry;
            continue;
        }
        bytes_ -= entry->message.payload.size();
        taken.push_back(std::move(entry->message));
        entry = entries_.erase(entry);
    }
    return taken;
}

std::vector<EarlyMessages::Entry> EarlyMessages::expire(TimePoint now) {
    std::vector<Entry> expired;
    while (!entries_.empty() && now - entries_.front().since >= longest_wait) {
        expired.push_back(std::move(entries_.front()));
        entries_.pop_front();
        bytes_ -= expired.back().message.payload.size();
    }
    return expired;
}

}  // namespace memberlist::messaging
