// EventFeed: passes events on to the clients of the control socket and of --http, as server-sent
// events. Thread-safe.
//
// Each event has a number as its id. The numbers rise even across restarts of the agent, but not
// always by one.
#pragma once

#include <chrono>
#include <deque>
#include <limits>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "agent/events/event_filter.hpp"
#include "agent/events/event_history.hpp"
#include "agent/events/watchers.hpp"
#include "agent/system/client_output.hpp"
#include "memberlist/text.hpp"
#include "memberlist/topic.hpp"

namespace memberlist::agent {

// How a follower receives payloads. With `whole`, no payload is cut, and one that is not UTF-8 is
// also in the field `payload_base64`. Events from the history are always `cut`.
enum class Payloads { cut, whole };

class EventFeed {
public:
    struct Follower {
        /// Selects among Serf's events. If absent, the follower gets all events.
        std::optional<EventFilter> filter;
        /// Notices about events that the follower has missed for good; may be empty.
        std::string missed;
        /// Events from before the follower subscribed, to be read first.
        EventHistory::Events earlier;
        /// Events since the follower subscribed, each a complete server-sent event.
        ClientOutput messages;
        EventFeed* feed = nullptr;  ///< The feed that delivers the events.
        Payloads payloads = Payloads::cut;
    };

    // Messages, user events and queries beyond `messages_per_second` are dropped and counted,
    // because the node's thread waits while each is formatted, and one packet can bring hundreds. A
    // large message counts as several. `payload_bytes`: how much of a message is shown; the
    // payloads of Serf's events are never cut.
    explicit EventFeed(std::size_t messages_per_second = std::numeric_limits<std::size_t>::max(),
                       std::size_t payload_bytes = payload_bytes_shown);

    // Remembers events from now on, for followers that come later.
    void keep_history();
    // Returns a new follower, which receives events until it is destroyed. `after` is the id of the
    // last event that the client has seen, or 0 for all events since the agent started. Without
    // `after`, the follower gets only new events.
    std::shared_ptr<Follower> follow(std::optional<EventFilter> filter,
                                     std::optional<std::uint64_t> after = std::nullopt,
                                     Payloads payloads = Payloads::cut);
    // `members` is the number of members that this node lists after the event.
    void on_event(const Event& event, std::size_t members);
    void on_event(const serf::Event& event, std::size_t members);
    void on_message(const TopicMessage& message);
    // Tells the followers of messages that were dropped, without waiting for the next event. Does
    // so at most four times per second.
    void report_dropped();
    // Registers `on_event`, which is called when a follower has a new event and must not call this
    // object. Null unregisters the function of this owner.
    void watch(std::function<void()> on_event, const void* owner) {
        watchers_.set(owner, std::move(on_event));
    }
    // Calls the functions registered with watch(). For streams that do not come from this feed,
    // such as a table's changes.
    void wake_followers() { watchers_.notify(); }

private:
    template <class Lines>
    void pass_on(const std::string& subject, const Bytes* payload, std::size_t shown, Lines lines);
    bool is_flooded(std::size_t payload_bytes);
    void pass_on_dropped();
    std::string record(RecordedEvent event, const std::string& lines);
    void catch_up(Follower& follower, std::uint64_t after) const;

    Watchers watchers_;
    std::mutex mutex_;  // guards the members below
    std::vector<std::weak_ptr<Follower>> followers_;
    std::optional<EventHistory> history_;
    const std::uint64_t first_id_;
    std::uint64_t next_id_ = first_id_;
    const std::size_t messages_per_second_;
    const std::size_t payload_bytes_;
    std::chrono::steady_clock::time_point second_began_{};
    std::size_t messages_in_second_ = 0;
    std::size_t dropped_ = 0;  // Messages dropped since the last notice about drops.
    std::chrono::steady_clock::time_point next_report_{};
};

}  // namespace memberlist::agent
