#include "agent/commands/streams.hpp"

#include <sstream>
#include <utility>

#include "agent/commands/serf_commands.hpp"
#include "agent/events/event_lines.hpp"
#include "agent/events/log_history.hpp"
#include "text/json_output.hpp"

namespace memberlist::agent {

namespace {

// Events are batched up to this size, because sending a piece of the HTTP stream costs more than an
// event in it.
constexpr std::size_t usual_message_bytes = 16 * 1024;

// Formats each line as a server-sent event.
std::string as_messages(const std::string& lines) {
    std::istringstream input(lines);
    std::string text;
    for (std::string line; std::getline(input, line);) text += "data: " + line + "\n\n";
    return text;
}

// Takes one line of a stream. Names the fields that stay, because others, such as a checksum or
// Consul's decoded event, also tell the payload.
std::string without_payload(const std::string& line) {
    constexpr std::string_view prefix = "data: ";
    if (!line.starts_with(prefix)) return line;
    const Json event = Json::parse(line.substr(prefix.size()));
    if (!event.contains("payload")) return line;
    Json shown;
    for (const char* const field : {"time", "event", "node", "name", "name_bytes"}) {
        if (event.contains(field)) shown[field] = event.at(field);
    }
    shown["withheld"] = "payloads need the control socket or a token";
    return std::string(prefix) + tools::json_text(shown);
}

// Reads the events for one client that follows the event feed: first the earlier events, then the
// new ones.
class EventReader {
public:
    explicit EventReader(std::shared_ptr<EventFeed::Follower> follower) : follower_(std::move(follower)) {}

    std::string next() {
        std::string text = std::exchange(follower_->missed, {});
        while (text.size() < usual_message_bytes && next_earlier_ < follower_->earlier.size())
            text += std::exchange(follower_->earlier[next_earlier_++], nullptr)->text;
        return text.empty() ? next_live() : text;
    }

private:
    std::string next_live() {
        std::string text;
        ClientOutput& messages = follower_->messages;
        auto message = messages.take_waiting();
        if (!message) {
            follower_->feed->report_dropped();
            message = messages.take_waiting();
        }
        for (; message; message = messages.take_waiting()) {
            text += as_text(*message);
            if (text.size() >= usual_message_bytes) break;
        }
        const std::size_t lost = messages.dropped() - reported_;
        if (lost == 0) return text;
        reported_ += lost;
        return text + as_messages(event_line({.format = OutputFormat::json}, std::chrono::system_clock::now(),
                                             "dropped", {{"count", lost}}));
    }

    std::shared_ptr<EventFeed::Follower> follower_;
    std::size_t next_earlier_ = 0;
    std::size_t reported_ = 0;  // How many lost events have been reported to the follower.
};

}  // namespace

NextMessages messages_for(std::shared_ptr<EventFeed::Follower> follower) {
    return [reader = EventReader(std::move(follower))]() mutable { return reader.next(); };
}

Result<NextMessages> follow_events(CommandContext& node, const std::string& kinds,
                                   std::optional<std::uint64_t> after) {
    std::optional<EventFilter> filter;
    if (!kinds.empty()) {
        if (const auto serf = serf_of(node); !serf) return serf.error();
        auto parsed = parse_event_filter(kinds);
        if (!parsed) return parsed.error();
        filter = std::move(*parsed);
    }
    return messages_for(node.events->follow(std::move(filter), after));
}

NextMessages without_payloads(NextMessages events) {
    return [events = std::move(events)] {
        std::istringstream input(events());
        std::string text;
        for (std::string line; std::getline(input, line);) text += without_payload(line) + '\n';
        return text;
    };
}

Result<NextMessages> follow_log(CommandContext& node, const std::string& level) {
    if (const auto serf = serf_of(node); !serf) return serf.error();
    const auto reader = LogReader::create(*node.log, level);
    if (!reader) return reader.error();
    return NextMessages([reader = *reader]() mutable {
        std::string text;
        for (const std::string& line : reader.next()) text += as_messages(line);
        return text;
    });
}

}  // namespace memberlist::agent
