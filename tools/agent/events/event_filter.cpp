#include "agent/events/event_filter.hpp"

#include <algorithm>
#include <array>
#include <sstream>

namespace memberlist::agent {

namespace {

constexpr std::array kinds{"member-join", "member-leave", "member-failed", "member-update",
                           "member-reap", "user",         "query",         "*"};

// Whether `text` is a valid part of a filter: a kind of event, or a kind with a name, such as
// "user:deploy".
bool is_event(const std::string& text) {
    return text.starts_with("user:") || text.starts_with("query:") ||
           std::find(kinds.begin(), kinds.end(), text) != kinds.end();
}

// Whether the filter part `wanted` matches `subject`. "user:" matches user events of every name, as
// "user" does (Go: event_handler.go Invoke).
bool is_about(const std::string& wanted, const std::string& subject) {
    const std::string kind = subject.substr(0, subject.find(':'));
    return wanted == "*" || wanted == subject || wanted == kind || wanted == kind + ':';
}

}  // namespace

std::string event_subject(const serf::Event& event) {
    if (const auto* members = std::get_if<serf::MemberEvent>(&event))
        return std::string(member_change_name(members->change));
    if (const auto* user = std::get_if<serf::UserEvent>(&event)) return "user:" + user->name;
    if (const auto* query = std::get_if<serf::Query>(&event)) return "query:" + query->name;
    return {};
}

bool EventFilter::wants(const serf::Event& event) const { return wants(event_subject(event)); }

bool EventFilter::wants(const std::string& subject) const { return matches(subject) > 0; }

std::size_t EventFilter::matches(const std::string& subject) const {
    if (subject.empty()) return 0;
    if (events.empty()) return 1;
    return static_cast<std::size_t>(std::count_if(
        events.begin(), events.end(), [&](const auto& wanted) { return is_about(wanted, subject); }));
}

Result<EventFilter> parse_event_filter(const std::string& text) {
    EventFilter filter;
    std::istringstream events(text);
    for (std::string event; std::getline(events, event, ',');) {
        if (!is_event(event))
            return Error{Errc::invalid_argument,
                         "'" + event +
                             "' is not an event; use member-join, member-leave, member-failed, "
                             "member-update, member-reap, user[:NAME], query[:NAME] or *"};
        filter.events.push_back(event);
    }
    return filter;
}

// As in Go, whatever comes before the first "=" is a filter.
Result<EventHandler> parse_event_handler(const std::string& text) {
    const std::size_t equals = text.find('=');
    if (equals == std::string::npos) return EventHandler{.filter = {}, .command = text};
    auto filter = parse_event_filter(text.substr(0, equals));
    if (!filter)
        return Error{Errc::invalid_argument,
                     filter.error().message() + "; write *=COMMAND if the command itself contains ="};
    return EventHandler{.filter = std::move(*filter), .command = text.substr(equals + 1)};
}

}  // namespace memberlist::agent
