// EventHistory: the latest events, for clients that connect later or have lost their connection.
// Not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

namespace memberlist::agent {

struct RecordedEvent {
    std::uint64_t id = 0;      ///< Higher than that of the event before.
    std::string subject = {};  ///< As for EventFilter::wants().
    std::string text = {};     ///< What clients receive.
    /// It is a message from a member, or says that messages were dropped.
    bool is_message = false;
    /// The number of messages that it reports as dropped. It takes their ids; its own is the last.
    std::uint64_t dropped = 0;

    std::uint64_t ids() const { return dropped == 0 ? 1 : dropped; }
};

class EventHistory {
public:
    // Keeps the latest 10,000 messages, but at most 4 MiB of them. Other events have equal limits
    // of their own, so hundreds of messages per second do not displace them.
    void add(RecordedEvent event);

    using Events = std::vector<std::shared_ptr<const RecordedEvent>>;
    // The events with higher ids, oldest first.
    Events after(std::uint64_t id) const;

private:
    struct Share {
        std::deque<std::shared_ptr<const RecordedEvent>> events;
        std::size_t bytes = 0;
    };
    Share messages_;
    Share others_;
};

}  // namespace memberlist::agent
