#include "agent/events/event_history.hpp"

#include <algorithm>
#include <iterator>

namespace memberlist::agent {

namespace {

constexpr std::size_t events_max = 10'000;
constexpr std::size_t bytes_max = std::size_t{4} * 1024 * 1024;

std::size_t bytes_of(const RecordedEvent& event) {
    return sizeof event + event.subject.size() + event.text.size();
}

}  // namespace

void EventHistory::add(RecordedEvent event) {
    auto& [events, bytes] = event.is_message ? messages_ : others_;
    bytes += bytes_of(event);
    events.push_back(std::make_shared<const RecordedEvent>(std::move(event)));
    while (events.size() > events_max || bytes > bytes_max) {
        bytes -= bytes_of(*events.front());
        events.pop_front();
    }
}

EventHistory::Events EventHistory::after(std::uint64_t id) const {
    const auto first = [id](const Share& share) {
        return std::upper_bound(share.events.begin(), share.events.end(), id,
                                [](std::uint64_t any, const auto& event) { return any < event->id; });
    };
    Events events;
    std::merge(first(messages_), messages_.events.end(), first(others_), others_.events.end(),
               std::back_inserter(events), [](const auto& a, const auto& b) { return a->id < b->id; });
    return events;
}

}  // namespace memberlist::agent
