#include "agent/events/event_fields.hpp"

#include <charconv>

#include "agent/events/exact_bytes.hpp"
#include "base/plain_text.hpp"
#include "serf/consul.hpp"
#include "text/text_fields.hpp"

namespace memberlist::agent {

namespace {

using Lines = std::vector<std::pair<const char*, Json>>;

// Returns the event's name in the output. Where an agent without --serf has an event of the same
// meaning, the names are the same.
const char* name_of(serf::MemberChange change) {
    switch (change) {
        case serf::MemberChange::join: return "join";
        case serf::MemberChange::leave: return "leave";
        case serf::MemberChange::failed: return "failed";
        case serf::MemberChange::update: return "update";
        case serf::MemberChange::reap: return "reap";
    }
    return "unknown";
}

// Tags take at most 512 bytes, so they are never cut.
Json tags_of(const serf::Member& member, const EventStyle& style) {
    if (style.format == OutputFormat::json) return member.tags;
    const std::string text =
        joined(member.tags, ",", [](const auto& tag) { return tag.first + '=' + tag.second; });
    return render_text(text, text.size(), style.free());
}

struct LinesOf {
    EventStyle style;
    std::size_t members;

    Lines operator()(const serf::MemberEvent& event) const {
        Lines lines;
        for (const serf::Member& member : event.members) {
            Json fields = node(member.name);
            fields["address"] = member.address.to_string();
            fields["tags"] = tags_of(member, style);
            if (style.format == OutputFormat::json) add_tags_hex_if_binary(member.tags, fields);
            fields["members"] = members;
            lines.emplace_back(name_of(event.change), std::move(fields));
        }
        return lines;
    }
    Lines operator()(const serf::UserEvent& event) const {
        Json fields;
        tools::add_name("name", event.name, style.bare(), fields);
        add_payload_fields(event.payload, style, fields);
        fields["ltime"] = event.time;
        if (const auto opened = serf::decode_consul_event(event)) {
            Json inner;
            tools::add_name("id", opened->id, style.bare(), inner);
            add_payload_fields(opened->payload, style, inner);
            for (const auto& [name, value] : inner.items()) fields["consul_" + name] = value;
        }
        return {{"user", std::move(fields)}};
    }
    Lines operator()(const serf::Query& query) const {
        Json fields = node(query.source);
        tools::add_name("name", query.name, style.bare(), fields);
        add_payload_fields(query.payload, style, fields);
        fields["ltime"] = query.time;
        fields["id"] = std::to_string(query.time) + '-' + std::to_string(query.id);
        return {{"query", std::move(fields)}};
    }
    Lines operator()(const serf::NameLost& lost) const {
        Json fields = node(lost.other.name);
        fields["address"] = lost.other.address.to_string();
        return {{"name_lost", std::move(fields)}};
    }
    // EventPrinter formats this event as it does without --serf.
    Lines operator()(const SeedsTried&) const { return {}; }

    Json node(const std::string& name) const {
        Json fields;
        tools::add_name("node", name, style.bare(), fields);
        return fields;
    }
};

}  // namespace

Lines serf_fields(const serf::Event& event, std::size_t members, const EventStyle& style) {
    return std::visit(LinesOf{style, members}, event);
}

Result<serf::Query> query_with_id(const std::string& text) {
    serf::Query query;
    const char* const end = text.data() + text.size();
    const auto time = std::from_chars(text.data(), end, query.time);
    if (time.ec == std::errc() && time.ptr != end && *time.ptr == '-') {
        const auto id = std::from_chars(time.ptr + 1, end, query.id);
        if (id.ec == std::errc() && id.ptr == end) return query;
    }
    return Error{Errc::invalid_argument, "'" + text + "' is not the id of a query, such as 12-345"};
}

}  // namespace memberlist::agent
