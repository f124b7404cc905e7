// Introductions: decides which members are told of us before they get our first message.
//
// A member drops the messages of a sender that it does not list. Gossip brings it the news of a
// join within a second or so, but not if the sender leaves at once: the leave replaces that news.
// Go has no counterpart, because its messages name no sender. Not thread-safe.
#pragma once

#include <optional>
#include <set>

#include "messaging/message_queue.hpp"

namespace memberlist::messaging {

class Introductions {
public:
    // For how long after a join members may not know each other. Later, an introduction could only
    // tell a stranger at a member's old address of us.
    static constexpr Duration time_of_news = std::chrono::seconds(10);

    // We have begun to list a member, or ourselves.
    void on_joined(TimePoint now, bool is_us) {
        if (is_us || !is_news(now)) told_.clear();
        news_until_ = now + time_of_news;
    }
    void on_gone(const std::string& member) { told_.erase(member); }

    // Call it before `message` goes out.
    void precede(TimePoint now, const Outgoing& message, Wire& wire) {
        if (is_news(now) && message.takes_preface() && told_.insert(message.to.name).second)
            wire.introduce(message.to);
    }

private:
    bool is_news(TimePoint now) const { return news_until_ && now < *news_until_; }

    std::optional<TimePoint> news_until_;
    std::set<std::string> told_;
};

}  // namespace memberlist::messaging
