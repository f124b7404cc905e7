#include "agent/events/event_printer.hpp"

#include <unistd.h>

#include "agent/events/event_fields.hpp"
#include "agent/system/error_output.hpp"
#include "text/text_fields.hpp"

namespace memberlist::agent {

namespace {

// Events with names and metadata up to this size are formatted immediately.
constexpr std::size_t short_text_bytes = 128;

// Memory that a waiting message usually takes, besides its payload.
constexpr std::size_t usual_bytes = 1024;

// Limits the memory of events that wait to be printed. One push/pull can report thousands of
// members with long metadata, faster than their lines are formatted.
constexpr std::size_t waiting_bytes_max = 8 * 1024 * 1024;

// A few kilobytes from the network can become megabytes of events. This bounds how fast they fill a
// disk.
constexpr std::size_t bytes_per_second = 1024 * 1024;
constexpr std::size_t burst_bytes = 64 * bytes_per_second;

void report_failure(const std::error_code& error) {
    complain("cannot write events to standard output: " + error.message() + "; trying again every second");
}

// Called when events begin to be dropped: the reader has stalled, or the output exceeds
// `bytes_per_second`.
void report_full() {
    complain(
        "standard output is full or there are too many events; events are dropped until it accepts more");
}

}  // namespace

EventPrinter::EventPrinter(EventStyle style)
    : style_(style),
      lines_({.descriptor = STDOUT_FILENO,
              .backlog_bytes_max = waiting_bytes_max,
              .bytes_per_second = bytes_per_second,
              .burst_bytes = burst_bytes,
              .dropped_line =
                  [style](tools::LineClock::Time time, std::size_t count) {
                      return event_line(style, time, "dropped", {{"count", count}});
                  },
              .on_failure = report_failure,
              .on_full = report_full}) {}

void EventPrinter::print_listening(const std::string& name, const SocketAddress& address) {
    Json fields;
    tools::add_name("node", name, style_.bare(), fields);
    fields["address"] = address.to_string();
    lines_.begin_with([style = style_, fields = std::move(fields)](tools::LineClock::Time time) {
        return event_line(style, time, "listening", fields);
    });
}

void EventPrinter::print(const Event& event, std::size_t members) {
    if (const auto* message = std::get_if<UserMessage>(&event)) return print_message("user", *message);
    if (const auto* conflict = std::get_if<NameConflict>(&event);
        conflict != nullptr && conflict->is_repeated)
        return;
    const auto* tried = std::get_if<SeedsTried>(&event);
    if (tried != nullptr && !tried->error.code) failures_.reset();
    if (tried != nullptr && tried->error.code && !failures_.passes(tried->error.message())) return;
    const std::size_t bytes = bytes_of(event);
    if (bytes <= sizeof(EventRecord) + short_text_bytes)
        return lines_.push_now(
            [&](tools::LineClock::Time time) { return event_lines(event, members, style_, time); });
    lines_.push(bytes, [style = style_, event, members](tools::LineClock::Time time) {
        return event_lines(event, members, style, time);
    });
}

void EventPrinter::print(const TopicMessage& message) { print_message("topic", message); }

// Leaves the formatting of short messages to the output thread, so that the node can go on: one
// packet can bring hundreds of them. A message with a long payload is formatted at once instead of
// being queued whole, because little of the payload is shown.
template <typename Message>
void EventPrinter::print_message(const char* event, const Message& message) {
    if (message.payload.size() > style_.payload_bytes) return write(event, message_fields(message, style_));
    lines_.push(usual_bytes + message.payload.size(),
                [style = style_, event, message](tools::LineClock::Time time) {
                    return event_line(style, time, event, message_fields(message, style));
                });
}

void EventPrinter::print(const serf::Event& event, std::size_t members) {
    if (const auto* tried = std::get_if<SeedsTried>(&event))
        return print(::memberlist::Event(*tried), members);
    for (auto& [name, fields] : serf_fields(event, members, style_)) write(name, std::move(fields));
}

void EventPrinter::print_keys(std::size_t count) { write("keys", {{"count", count}}); }

void EventPrinter::print_listed(bool is_listed) {
    write(is_listed ? "listed" : "not-listed", Json::object());
}

void EventPrinter::print_member(const Node& member) {
    Json fields = node_fields(member, style_);
    fields["state"] = node_state_name(member.state);
    fields["incarnation"] = member.incarnation;
    add_meta(member, style_, fields);
    write("member", std::move(fields));
}

void EventPrinter::print_stats(const Stats& stats, const CollectedMetrics& metrics) {
    Json drops = Json::object();
    for (const DropCount& drop : stats.drops) drops[drop.reason] = drop.count;
    write("stats", {{"suspicions", stats.suspect_messages},
                    {"deaths", stats.dead_messages},
                    {"refutations", stats.refutations},
                    {"name_conflicts", stats.name_conflicts},
                    {"packets_sent", stats.datagrams_sent},
                    {"packets_received", stats.datagrams_received},
                    {"bytes_sent", metrics.total("memberlist.udp.sent")},
                    {"bytes_received", metrics.total("memberlist.udp.received")},
                    {"user_messages", stats.user_messages_received},
                    {"streams_accepted", stats.streams_accepted},
                    {"streams_dialed", stats.streams_dialed},
                    {"drops", std::move(drops)}});
}

std::size_t EventPrinter::finish(Duration limit) { return lines_.finish(limit); }

void EventPrinter::write(const char* event, Json fields) {
    const auto payload = fields.find("payload");
    const std::size_t bytes =
        usual_bytes + (payload == fields.end() ? 0 : payload->get_ref<const std::string&>().size());
    lines_.push(bytes, [style = style_, event, fields = std::move(fields)](tools::LineClock::Time time) {
        return event_line(style, time, event, fields);
    });
}

}  // namespace memberlist::agent
