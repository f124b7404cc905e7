#include "agent/events/event_feed.hpp"

#include <algorithm>
#include <sstream>
#include <utility>

#include "agent/events/event_fields.hpp"

namespace memberlist::agent {

namespace {

constexpr EventStyle feed_style{.format = OutputFormat::json};

EventStyle style_showing(std::size_t payload_bytes) {
    return {.format = feed_style.format, .payload_bytes = payload_bytes};
}

std::string json_lines_of(const serf::Event& event, std::size_t members, const EventStyle& style) {
    const auto time = std::chrono::system_clock::now();
    if (const auto* tried = std::get_if<SeedsTried>(&event))
        return event_lines(*tried, members, feed_style, time);
    std::string lines;
    for (const auto& [name, fields] : serf_fields(event, members, style))
        lines += event_line(feed_style, time, name, fields);
    return lines;
}

// Higher than all ids of earlier runs, unless there were a million events per second. JavaScript
// can represent such numbers exactly.
std::uint64_t id_from_clock() {
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(now).count());
}

// An event without an id, because it concerns only one client.
std::string notice(const char* event, const Json& fields) {
    return "data: " + event_line(feed_style, std::chrono::system_clock::now(), event, fields) + "\n";
}

}  // namespace

EventFeed::EventFeed(std::size_t messages_per_second, std::size_t payload_bytes)
    : first_id_(id_from_clock()), messages_per_second_(messages_per_second), payload_bytes_(payload_bytes) {}

void EventFeed::keep_history() {
    const std::lock_guard lock(mutex_);
    history_.emplace();
}

std::shared_ptr<EventFeed::Follower> EventFeed::follow(std::optional<EventFilter> filter,
                                                       std::optional<std::uint64_t> after) {
    auto follower = std::make_shared<Follower>();
    follower->filter = std::move(filter);
    follower->feed = this;
    const std::lock_guard lock(mutex_);
    if (after) catch_up(*follower, *after);
    followers_.push_back(follower);
    return follower;
}

// With the lock.
void EventFeed::catch_up(Follower& follower, std::uint64_t after) const {
    const std::uint64_t before_first = first_id_ - 1;
    const bool is_from_this_run = after >= before_first && after < next_id_;
    if (!is_from_this_run) {
        if (after != 0) follower.missed = notice("restarted", {});
        after = before_first;
    }
    if (history_) follower.earlier = history_->after(after);
    std::uint64_t lost = next_id_ - after - 1;
    for (const auto& event : follower.earlier) lost -= std::min(event->ids(), event->id - after);
    if (lost > 0) follower.missed += notice("dropped", {{"count", lost}});
    std::erase_if(follower.earlier, [&](const auto& event) {
        return event->dropped == 0 && follower.filter && !follower.filter->wants(event->subject);
    });
}

// Records `event` for each line, with an id and the line as its text. Returns these texts. With the
// lock.
std::string EventFeed::record(RecordedEvent event, const std::string& lines) {
    std::string all;
    std::istringstream input(lines);
    for (std::string line; std::getline(input, line);) {
        next_id_ += event.ids();
        event.id = next_id_ - 1;
        event.text = "id: " + std::to_string(event.id) + "\ndata: " + line + "\n\n";
        if (history_) history_->add(event);
        all += event.text;
    }
    return all;
}

// Counts a message. With the lock.
bool EventFeed::is_flooded(std::size_t payload_bytes) {
    constexpr std::size_t bytes_per_message = 2'048;
    const auto now = std::chrono::steady_clock::now();
    if (now - second_began_ >= std::chrono::seconds(1)) {
        second_began_ = now;
        messages_in_second_ = 0;
    }
    if (messages_in_second_ >= messages_per_second_) return true;
    messages_in_second_ += 1 + payload_bytes / bytes_per_message;
    return false;
}

void EventFeed::report_dropped() {
    const std::lock_guard lock(mutex_);
    const auto now = std::chrono::steady_clock::now();
    if (dropped_ == 0 || now < next_report_) return;
    next_report_ = now + std::chrono::milliseconds(250);
    pass_on_dropped();
    watchers_.notify();
}

// With the lock.
void EventFeed::pass_on_dropped() {
    const std::size_t count = std::exchange(dropped_, 0);
    if (count == 0) return;
    const std::string limit = std::to_string(messages_per_second_) + " messages per second";
    const std::string line = event_line(feed_style, std::chrono::system_clock::now(), "dropped",
                                        {{"count", count}, {"limit", limit}});
    const Bytes notice = to_bytes(record({.is_message = true, .dropped = count}, line));
    for (const auto& weak : followers_) {
        const auto follower = weak.lock();
        if (follower != nullptr && follower->messages.has_room_for_record())
            follower->messages.record(notice);
    }
}

// Calls `lines` only if the history or a follower wants them, and the follower has room for them.
// `payload_bytes`: how many of them are shown; absent unless the event is a message.
template <class Lines>
void EventFeed::pass_on(const std::string& subject, std::optional<std::size_t> payload_bytes, Lines lines) {
    const std::lock_guard lock(mutex_);
    std::erase_if(followers_, [](const auto& follower) { return follower.expired(); });
    if (!history_ && followers_.empty()) {
        ++next_id_;
        return;
    }
    if (payload_bytes && is_flooded(*payload_bytes)) {
        ++dropped_;  // the notice about them takes their ids
        return;
    }
    pass_on_dropped();
    Bytes made;
    const auto make = [&] {
        return to_bytes(record({.subject = subject, .is_message = payload_bytes.has_value()}, lines()));
    };
    if (history_) made = make();
    for (const auto& weak : followers_) {
        const auto follower = weak.lock();
        const bool is_wanted = follower != nullptr && (!follower->filter || follower->filter->wants(subject));
        if (!is_wanted || !follower->messages.has_room_for_record()) continue;
        if (made.empty()) made = make();
        follower->messages.record(made);
    }
    if (!history_ && made.empty()) ++next_id_;  // clients that come back will have missed it
    if (!followers_.empty()) watchers_.notify();
}

void EventFeed::on_event(const Event& event, std::size_t members) {
    std::optional<std::size_t> bytes;
    if (const auto* message = std::get_if<UserMessage>(&event))
        bytes = std::min(message->payload.size(), payload_bytes_);
    pass_on({}, bytes, [&] {
        return event_lines(event, members, style_showing(payload_bytes_), std::chrono::system_clock::now());
    });
}

// A follower may have to answer a query, so it gets the whole payload.
void EventFeed::on_event(const serf::Event& event, std::size_t members) {
    std::optional<std::size_t> bytes;
    if (const auto* user = std::get_if<serf::UserEvent>(&event)) bytes = user->payload.size();
    if (const auto* query = std::get_if<serf::Query>(&event)) bytes = query->payload.size();
    pass_on(event_subject(event), bytes,
            [&] { return json_lines_of(event, members, style_showing(bytes.value_or(0))); });
}

void EventFeed::on_message(const TopicMessage& message) {
    pass_on({}, std::min(message.payload.size(), payload_bytes_), [&] {
        return event_line(feed_style, std::chrono::system_clock::now(), "topic",
                          message_fields(message, style_showing(payload_bytes_)));
    });
}

}  // namespace memberlist::agent
