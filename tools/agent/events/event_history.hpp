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
    std::uint64_t id = 0;      ///< Higher than the id of the previous event.
    std::string subject = {};  ///< The result of event_subject(), for EventFilter::wants().
    std::string text = {};     ///< What clients receive.
    /// Whether the event is a message from a member, or a notice that messages were dropped.
    bool is_message = false;
    /// For a notice about dropped messages: their number. The notice uses up one id per message,
    /// and `id` is the last of these.
    std::uint64_t dropped = 0;

    std::uint64_t ids() const { return dropped == 0 ? 1 : dropped; }
};

class EventHistory {
public:
    // Keeps the latest 10,000 messages, but at most 4 MiB of them. Other events have equal limits
    // of their own, so hundreds of messages per second do not displace them.
    void add(RecordedEvent event);

    using Events = std::vector<std::shared_ptr<const RecordedEvent>>;
    // Returns the events whose id is higher than `id`, oldest first.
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
