// Formats events as lines of text or JSON. docs/agent.md defines the format, which go-peer, the Go
// program of our interoperability tests, also prints. Thread-safe.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "agent/system/output.hpp"
#include "io/line_clock.hpp"
#include "memberlist/event.hpp"
#include "memberlist/text.hpp"
#include "memberlist/topic.hpp"

namespace memberlist::agent {

using Json = nlohmann::ordered_json;

// The format of the lines, and how they show text from the network.
struct EventStyle {
    OutputFormat format = OutputFormat::text;
    std::size_t payload_bytes = payload_bytes_shown;  ///< Bytes of a payload that an event shows.

    // For names and other texts that need quotes only if they would be ambiguous without.
    TextForm bare() const { return format == OutputFormat::json ? TextForm::utf8 : TextForm::field; }
    // For texts that usually contain spaces.
    TextForm free() const { return format == OutputFormat::json ? TextForm::utf8 : TextForm::quoted; }
};

// Returns one line with its line break.
std::string event_line(const EventStyle& style, tools::LineClock::Time time, const char* event,
                       const Json& fields);

// Returns the lines of an event. `members` is the number of members that this node lists after it.
std::string event_lines(const Event& event, std::size_t members, const EventStyle& style,
                        tools::LineClock::Time time);

// Adds the field `meta`, and in JSON `meta_hex` if the metadata is not UTF-8.
void add_meta(const Node& node, const EventStyle& style, Json& fields);
// The fields `node` and `address`.
Json node_fields(const Node& node, const EventStyle& style);

// Adds the field `payload` and what belongs to it: its size if it is cut, or else, in JSON, its
// bytes as `payload_hex` if they are not UTF-8.
void add_payload_fields(BytesView payload, const EventStyle& style, Json& fields);

// The fields of a user message, or of a message on a topic.
Json message_fields(const UserMessage& message, const EventStyle& style);
Json message_fields(const TopicMessage& message, const EventStyle& style);

}  // namespace memberlist::agent
