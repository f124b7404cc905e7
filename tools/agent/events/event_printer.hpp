// EventPrinter prints events to standard output (event_lines.hpp).
//
// Thread-safe. Printing never blocks: events come from the engine's thread, and a node that waits
// for a terminal would look dead to its peers. If standard output cannot be written, standard error
// says so, events wait, and those that find no room are dropped and counted
// (io/line_queue.hpp). Timestamps are in order (io/line_clock.hpp).
#pragma once

#include <string>

#include "agent/events/event_lines.hpp"
#include "base/repeat_filter.hpp"
#include "io/line_queue.hpp"
#include "memberlist/event.hpp"
#include "memberlist/stats.hpp"
#include "memberlist/status.hpp"
#include "memberlist/topic.hpp"
#include "serf/event.hpp"

namespace memberlist::agent {

class EventPrinter {
public:
    explicit EventPrinter(EventStyle style);

    // Holds all events back until print_listening(), whose line then comes first.
    void await_listening() { lines_.hold(); }
    void print_listening(const std::string& name, const SocketAddress& address);
    // `members` is the number of members that this node lists after the event. Call it on one
    // thread only: it prints a failed join again only if the reason has changed, or once an hour.
    // An ongoing name conflict is also printed only once an hour.
    void print(const Event& event, std::size_t members);
    void print(const TopicMessage& message);
    void print(const serf::Event& event, std::size_t members);
    // Reports that the keys were reread. Prints their number only.
    void print_keys(std::size_t count);
    // Prints the event `listed` or `not-listed`: whether the other members have this node in their
    // lists.
    void print_listed(bool is_listed);
    // Prints a member as it is now.
    void print_member(const Node& member);
    void print_stats(const Stats& stats, const CollectedMetrics& metrics);

    // Waits up to `limit` for all events to be written. Returns the number of unwritten events.
    std::size_t finish(Duration limit);

private:
    template <typename Message>
    void print_message(const char* event, const Message& message);
    void write(const char* event, Json fields);

    const EventStyle style_;
    // Lets the same join failure through once in 120 times. That is once an hour, because a node
    // that is alone tries twice a minute.
    RepeatFilter failures_{120};
    tools::LineQueue lines_;
};

}  // namespace memberlist::agent
