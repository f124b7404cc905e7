// EventFeed: passes events on to the clients of the control socket and of --http, as server-sent
// events. Thread-safe.
//
// Each has a number as its id. The numbers rise even across restarts of the agent, but not always
// by one.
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

// `whole`: no payload is cut, and one that is not UTF-8 is also in the field `payload_base64`. The
// history has them `cut` in any case.
enum class Payloads { cut, whole };

class EventFeed {
public:
    struct Follower {
        std::optional<EventFilter> filter;  ///< Of Serf's events. Absent: all events.
        std::string missed;                 ///< About events that are lost to it; or empty.
        EventHistory::Events earlier;       ///< Events from before it came, to be read first.
        ClientOutput messages;              ///< Events since then, each a complete message.
        EventFeed* feed = nullptr;          ///< Where they come from.
        Payloads payloads = Payloads::cut;
    };

    // `messages_per_second`: messages, Serf's events and queries beyond it are dropped and counted,
    // because the node waits while one is formatted, and a packet can bring hundreds. A large one
    // counts as several. `payload_bytes`: how much of a message is shown; Serf's are never cut.
    explicit EventFeed(std::size_t messages_per_second = std::numeric_limits<std::size_t>::max(),
                       std::size_t payload_bytes = payload_bytes_shown);

    // Remembers events from now on, for followers that come later.
    void keep_history();
    // Returns a new follower, which receives events until it is destroyed. `after`: the id of the
    // last event that it has seen; 0 for all events since the agent started. Absent: only new ones.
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
    // Calls these functions, because a stream of another kind has something new.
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
    std::size_t dropped_ = 0;  // since the last event that was passed on
    std::chrono::steady_clock::time_point next_report_{};
};

}  // namespace memberlist::agent
