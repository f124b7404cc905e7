#include "agent/events/event_lines.hpp"

#include <algorithm>
#include <array>

#include "agent/events/exact_bytes.hpp"
#include "text/iso_time.hpp"
#include "text/json_output.hpp"
#include "text/text_fields.hpp"

namespace memberlist::agent {

namespace {

constexpr std::size_t date_length = sizeof "2026-01-02T" - 1;

const char* name_of(const Event& event) {
    if (const auto* left = std::get_if<NodeLeft>(&event); left != nullptr && !left->graceful) return "failed";
    // In the order of the Event variant.
    constexpr std::array names{"join",   "leave",    "update", "suspect", "unreachable",
                               "refute", "conflict", "user",   "joined"};
    static_assert(names.size() == std::variant_size_v<Event>);
    return names[event.index()];
}

// The fields of an event. Metadata is never cut, because members have at most 1024 bytes of it.
struct FieldsOf {
    EventStyle style;
    std::size_t members;

    Json operator()(const NodeJoined& joined) const { return with_meta(joined.node); }
    Json operator()(const NodeUpdated& updated) const { return with_meta(updated.node); }
    Json operator()(const NodeRefuted& refuted) const { return counted(about(refuted.node)); }
    Json operator()(const NodeUnreachable& event) const { return counted(about(event.node)); }
    Json operator()(const NodeLeft& left) const {
        Json fields = about(left.node);
        fields["graceful"] = left.graceful;
        return counted(std::move(fields));
    }
    Json operator()(const NodeSuspected& suspected) const {
        Json fields = about(suspected.node);
        if (!suspected.accuser.empty()) tools::add_name("accuser", suspected.accuser, style.bare(), fields);
        return counted(std::move(fields));
    }
    Json operator()(const NameConflict& conflict) const {
        Json fields = about(conflict.existing);
        fields["claimant"] = conflict.claimant.address.to_string();
        fields["claims"] = conflict.claims;
        return fields;
    }
    Json operator()(const UserMessage& message) const { return message_fields(message, style); }
    // lines_of() formats this event instead.
    Json operator()(const SeedsTried&) const { return {}; }

    Json about(const Node& node) const { return node_fields(node, style); }
    Json with_meta(const Node& node) const {
        Json fields = about(node);
        add_meta(node, style, fields);
        return counted(std::move(fields));
    }
    Json counted(Json fields) const {
        fields["members"] = members;
        return fields;
    }
};

// Prints node, address and payload bare, and other fields by name: `join go-1 127.0.0.1:40002
// meta="text" members=3`. Text is in quotes where necessary (EventStyle).
std::string text_line(const std::string& time, const char* event, const Json& fields) {
    std::string line = time.substr(date_length, time.size() - date_length - 1) + " " + event;
    for (const auto& [name, value] : fields.items()) {
        const bool is_unnamed = name == "node" || name == "address" || name == "payload";
        line += is_unnamed ? " " : " " + name + "=";
        line += value.is_string() ? value.get_ref<const std::string&>() : value.dump();
    }
    return line;
}

std::string json_line(const std::string& time, const char* event, const Json& fields) {
    const std::string start = "{\"time\":\"" + time + "\",\"event\":\"" + event + "\"";
    if (fields.empty()) return start + "}";  // `fields` may be null instead of an object
    return start + "," + tools::json_text(fields).substr(1);
}

// A line for each seed, or address of a seed, that failed, then the result.
std::string lines_of(const SeedsTried& tried, const EventStyle& style, tools::LineClock::Time time) {
    const auto shown = [&](const std::string& text) {
        return render_text(text, message_bytes_shown, style.free());
    };
    if (tried.error.code)
        return event_line(style, time, "join_failed", {{"error", shown(tried.error.message())}});
    std::string lines;
    for (const SeedFailure& failure : tried.summary.failures()) {
        lines += event_line(style, time, "seed_failed",
                            {{"seed", render_text(failure.seed, message_bytes_shown, style.bare())},
                             {"error", shown(failure.message())}});
    }
    return lines + event_line(style, time, "joined", {{"seeds", tried.summary.joined}});
}

}  // namespace

std::string event_line(const EventStyle& style, tools::LineClock::Time time, const char* event,
                       const Json& fields) {
    const std::string text = tools::iso_time(time);
    return (style.format == OutputFormat::json ? json_line(text, event, fields)
                                               : text_line(text, event, fields)) +
           "\n";
}

std::string event_lines(const Event& event, std::size_t members, const EventStyle& style,
                        tools::LineClock::Time time) {
    if (const auto* tried = std::get_if<SeedsTried>(&event)) return lines_of(*tried, style, time);
    return event_line(style, time, name_of(event), std::visit(FieldsOf{style, members}, event));
}

void add_meta(const Node& node, const EventStyle& style, Json& fields) {
    fields["meta"] = render_text(as_text(node.meta), node.meta.size(), style.free());
    if (style.format == OutputFormat::json) add_hex_if_binary("meta", as_text(node.meta), fields);
}

Json node_fields(const Node& node, const EventStyle& style) {
    Json fields;
    tools::add_name("node", node.name, style.bare(), fields);
    fields["address"] = node.address.to_string();
    return fields;
}

void add_payload_fields(BytesView payload, const EventStyle& style, Json& fields) {
    // The largest payload that gets a field `payload_hex`; enough for Serf's largest events.
    // Followers can get larger payloads from the more compact field `payload_base64`.
    constexpr std::size_t hex_bytes_max = std::size_t{16} * 1024;
    tools::add_payload(payload, style.payload_bytes, style.free(), fields);
    if (style.format == OutputFormat::json && payload.size() <= std::min(style.payload_bytes, hex_bytes_max))
        add_hex_if_binary("payload", as_text(payload), fields);
}

Json message_fields(const UserMessage& message, const EventStyle& style) {
    Json fields;
    add_payload_fields(message.payload, style, fields);
    fields["from"] = message.from.to_string();
    return fields;
}

Json message_fields(const TopicMessage& message, const EventStyle& style) {
    Json fields;
    tools::add_name("node", message.sender.name, style.bare(), fields);
    tools::add_name("topic", message.topic, style.bare(), fields);
    add_payload_fields(message.payload, style, fields);
    fields["broadcast"] = message.is_broadcast;
    return fields;
}

}  // namespace memberlist::agent
