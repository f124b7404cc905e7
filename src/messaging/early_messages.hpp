// EarlyMessages: holds received messages on topics whose senders are not in our member list yet.
//
// A node that has just joined may send a message before gossip has told the receiver about it. Such
// a message waits here for a moment. Bounded in time, number and bytes. For the engine's thread.
#pragma once

#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "memberlist/event.hpp"

namespace memberlist::messaging {

class EarlyMessages {
public:
    // How long a message waits for its sender to become a member. The news of a join reaches all
    // members within a second or so, unless the cluster is very large.
    static constexpr Duration longest_wait = std::chrono::seconds(2);
    static constexpr std::size_t messages_max = 256;
    static constexpr std::size_t bytes_max = 4 * 1024 * 1024;

    struct Entry {
        TimePoint since;
        std::string sender;
        UserMessage message;
    };

    // Takes the message, or returns false if there is no room for it.
    bool hold(TimePoint now, std::string_view sender, UserMessage& message);
    // Returns the messages of this sender, which is a member now, in the order of their arrival.
    std::vector<UserMessage> take(std::string_view sender);
    // Removes and returns the messages that have waited too long.
    std::vector<Entry> expire(TimePoint now);
    bool empty() const { return entries_.empty(); }

private:
    std::deque<Entry> entries_;  // oldest first
    std::size_t bytes_ = 0;
};

}  // namespace memberlist::messaging
