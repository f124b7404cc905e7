// Which events an event handler or a client receives, in Serf's notation:
// "member-join,user:deploy".
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "memberlist/result.hpp"
#include "serf/event.hpp"

namespace memberlist::agent {

struct EventFilter {
    std::vector<std::string> events;  ///< Such as "member-join", "user:deploy"; empty: all.

    bool wants(const serf::Event& event) const;
    // Like the overload above, for an event of which only event_subject() is known.
    bool wants(const std::string& subject) const;
    // How many of `events` match. Go runs a handler once for each (event_handler.go
    // ParseEventScript).
    std::size_t matches(const std::string& subject) const;
};

// Returns "member-join", "user:NAME" or "query:NAME", for example; empty for events that Serf's
// notation cannot express.
std::string event_subject(const serf::Event& event);

// A command for /bin/sh, and the events that it is run for.
struct EventHandler {
    EventFilter filter;
    std::string command;
};

// Both functions fail with `invalid_argument` if the text names an unknown kind of event.
Result<EventFilter> parse_event_filter(const std::string& text);
// Parses "FILTER=COMMAND", or "COMMAND" for all events.
Result<EventHandler> parse_event_handler(const std::string& text);

}  // namespace memberlist::agent
