#include "agent/events/event_feed.hpp"

#include <algorithm>
#include <sstream>
#include <utility>

#include "agent/events/event_fields.hpp"
#include "memberlist/encoding.hpp"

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

// Returns the first event id: the time in microseconds. It is higher than all ids from before a
// restart, unless there were a million events per second. JavaScript can represent such numbers
// exactly.
std::uint64_t id_from_clock() {
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(now).count());
}

// Adds the field `payload_base64` to the line of a message, if its payload is not UTF-8.
std::string with_exact_payload(std::string line, BytesView payload) {
    if (render_text(as_text(payload), payload.size(), TextForm::utf8) == as_text(payload)) return line;
    return line.insert(line.rfind('}'), R"(,"payload_base64":")" + to_base64(payload) + '"');
}

// Formats a server-sent event that concerns only one client, and therefore has no id.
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
                                                       std::optional<std::uint64_t> after,
                                                       Payloads payloads) {
    auto follower = std::make_shared<Follower>();
    follower->filter = std::move(filter);
    follower->feed = this;
    follower->payloads = payloads;
    const std::lock_guard lock(mutex_);
    if (after) catch_up(*follower, *after);
    followers_.push_back(follower);
    return follower;
}

// Gives `follower` the recorded events after the id `after`, and notices about those that are lost.
// The caller holds `mutex_`.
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

// Turns each of `lines` into a server-sent event with the next id, and adds it to the history as a
// copy of `event`. Returns the texts of all these events. The caller holds `mutex_`.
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

// Returns true if this second's limit on messages is reached, and otherwise counts one more
// message. The caller holds `mutex_`.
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

// Tells the followers how many messages were dropped, if any. The caller holds `mutex_`.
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

// Delivers one event to the history and the followers. Calls `lines` to format it only if the
// history or a follower with room wants it. `payload` is null unless the event is a message, and
// `shown` is how many of its bytes are usually shown.
template <class Lines>
void EventFeed::pass_on(const std::string& subject, const Bytes* payload, std::size_t shown, Lines lines) {
    const std::lock_guard lock(mutex_);
    std::erase_if(followers_, [](const auto& follower) { return follower.expired(); });
    if (!history_ && followers_.empty()) {
        ++next_id_;
        return;
    }
    const auto wants_whole = [&](const std::weak_ptr<Follower>& weak) {
        const auto follower = weak.lock();
        return payload != nullptr && follower != nullptr && follower->payloads == Payloads::whole;
    };
    const bool is_whole = std::any_of(followers_.begin(), followers_.end(), wants_whole);
    if (payload != nullptr && is_flooded(is_whole ? payload->size() : std::min(payload->size(), shown))) {
        ++dropped_;  // Dropped messages get no id here; the notice about them uses up their ids.
        return;
    }
    pass_on_dropped();
    Bytes made;
    Bytes whole;
    const auto make = [&] {
        return to_bytes(
            record({.subject = subject, .is_message = payload != nullptr}, lines(style_showing(shown))));
    };
    if (history_) made = make();
    for (const auto& weak : followers_) {
        const auto follower = weak.lock();
        const bool is_wanted = follower != nullptr && (!follower->filter || follower->filter->wants(subject));
        if (!is_wanted || !follower->messages.has_room_for_record()) continue;
        if (made.empty()) made = make();
        const bool takes_whole = wants_whole(weak);
        if (takes_whole && whole.empty())
            whole = to_bytes("id: " + std::to_string(next_id_ - 1) + "\ndata: " +
                             with_exact_payload(lines(style_showing(payload->size())), *payload) + "\n");
        follower->messages.record(takes_whole ? whole : made);
    }
    // Use up an id even though nobody took the event, so that a returning client sees the gap.
    if (!history_ && made.empty()) ++next_id_;
    if (!followers_.empty()) watchers_.notify();
}

void EventFeed::on_event(const Event& event, std::size_t members) {
    const auto* const message = std::get_if<UserMessage>(&event);
    pass_on({}, message != nullptr ? &message->payload : nullptr, payload_bytes_,
            [&](const EventStyle& style) {
                return event_lines(event, members, style, std::chrono::system_clock::now());
            });
}

// Payloads of Serf's events are never cut, because a client that follows events may have to answer
// a query.
void EventFeed::on_event(const serf::Event& event, std::size_t members) {
    const Bytes* payload = nullptr;
    if (const auto* user = std::get_if<serf::UserEvent>(&event)) payload = &user->payload;
    if (const auto* query = std::get_if<serf::Query>(&event)) payload = &query->payload;
    pass_on(event_subject(event), payload, payload != nullptr ? payload->size() : 0,
            [&](const EventStyle& style) { return json_lines_of(event, members, style); });
}

void EventFeed::on_message(const TopicMessage& message) {
    pass_on({}, &message.payload, payload_bytes_, [&](const EventStyle& style) {
        return event_line(feed_style, std::chrono::system_clock::now(), "topic",
                          message_fields(message, style));
    });
}

}  // namespace memberlist::agent
