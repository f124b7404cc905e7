#include "dissect/serf_content.hpp"

#include <limits>

#include "dissect/content_parts.hpp"
#include "serf/core/codec.hpp"
#include "serf/core/internal_queries.hpp"
#include "serf/core/state_codec.hpp"

namespace memberlist::tools {

namespace {

using SerfType = serf::MessageType;

// Decoded lists take many times the memory of their encoding, so larger input is not decoded.
// Serf's messages fit into a datagram, and its tags into 512 bytes.
constexpr std::size_t serf_message_bytes_max = 65'536;
constexpr std::size_t serf_tags_bytes_max = 4'096;
constexpr std::size_t serf_depth_max = 8;

bool has_serf_type(BytesView message, SerfType type) {
    const bool has_map = message.size() >= 2 && (message[1] & 0xf0) == 0x80;
    return has_map && message[0] == static_cast<std::uint8_t>(type);
}

enum class Likeness { none, partial, exact };

template <class Message>
bool has_field(std::string_view key) {
    return std::apply([&](const auto&... field) { return ((field.key == key) || ...); },
                      msgpack::Schema<Message>::fields);
}

// Compares the keys of a map with the fields of `Message`. Successful decoding alone proves
// nothing, because the decoder accepts any map, as Go's does.
template <class Message>
Likeness likeness_to(BytesView body) {
    constexpr std::size_t fields = std::apply(
        [](const auto&... field) { return (std::size_t{field.presence == msgpack::Presence::always} + ...); },
        msgpack::Schema<Message>::fields);
    msgpack::Reader reader(body, serf_depth_max);
    const std::size_t keys = reader.read_map_head();
    std::size_t known = 0;
    for (std::size_t i = 0; i < keys && !reader.has_failed(); ++i) {
        if (has_field<Message>(reader.read_key())) ++known;
        reader.skip();
    }
    if (known == 0) return Likeness::none;
    return known == keys && known >= fields ? Likeness::exact : Likeness::partial;
}

void add_hidden(std::string name, Content& content) {
    content.fields.push_back({std::move(name), std::string("hidden"), {}, "it may hold a key"});
}

// Adds the entries of a map that are no fields of `Message`, such as those of a newer Serf.
template <class Message>
void add_unknown_fields(BytesView body, Content& content, TreeBudget& budget) {
    // Keys travel in queries and their responses, and a damaged name may stand before one.
    constexpr bool may_hold_key =
        std::same_as<Message, serf::QueryMessage> || std::same_as<Message, serf::QueryResponse> ||
        std::same_as<Message, serf::KeyResponse> || std::same_as<Message, serf::RelayHeader>;
    constexpr std::size_t key_bytes_shown = 64;
    msgpack::Reader reader(body, serf_depth_max);
    for (std::size_t left = reader.read_map_head(); left > 0; --left) {
        const std::string_view key = reader.read_key();
        const BytesView from = reader.rest();
        reader.skip();
        if (reader.has_failed()) return;
        if (has_field<Message>(key) || !admit_part(content, budget)) continue;
        const BytesView encoded = from.first(from.size() - reader.rest().size());
        const Value value = may_hold_key ? Value(std::string("hidden")) : Value(Blob(encoded));
        content.fields.push_back(
            {std::string(key.substr(0, key_bytes_shown)), value, {}, "unknown, skipped"});
    }
}

Content tags_content(const serf::Tags& tags, TreeBudget& budget) {
    Content content{"serf-tags"};
    for (const auto& [name, value] : tags) {
        if (admit_part(content, budget)) add_value(name, std::string_view(value), content);
    }
    return content;
}

// Adds a part of this kind for each name in an encoded list.
void add_names(const char* kind, BytesView list, Content& content, TreeBudget& budget) {
    msgpack::Reader reader(list, 0);
    for (std::size_t left = reader.read_array_head(); left > 0; --left) {
        std::string_view name;
        reader.read(name);
        if (reader.has_failed()) return;
        if (admit_part(content, budget)) add_value("Node", name, add_part(kind, content));
    }
}

// --- messages ------------------------------------------------------------------------------------

class SerfMessages {
public:
    explicit SerfMessages(TreeBudget& budget) : budget_(budget) {}

    // Decodes any Serf message except a relay message, so that relay messages cannot nest.
    std::optional<Content> direct(BytesView message) {
        if (message.empty()) return std::nullopt;
        switch (static_cast<SerfType>(message[0])) {
            case SerfType::leave_intent: return read<serf::LeaveIntent>("serf-leave", message);
            case SerfType::join_intent: return read<serf::JoinIntent>("serf-join", message);
            case SerfType::user_event: return read<serf::UserEventMessage>("serf-event", message);
            case SerfType::query: return read<serf::QueryMessage>("serf-query", message);
            case SerfType::query_response: return read<serf::QueryResponse>("serf-response", message);
            default: return std::nullopt;
        }
    }

    // `message` begins with a type byte.
    template <class Message>
    std::optional<Content> read(const char* kind, BytesView message) {
        BytesView rest;
        const auto decoded = serf::decode_body<Message>(message.subspan(1), &rest);
        const Likeness likeness = likeness_to<Message>(message.subspan(1));
        if (!decoded || likeness == Likeness::none) return std::nullopt;
        Content content{kind};
        describe(*decoded, content);
        add_unknown_fields<Message>(message.subspan(1), content, budget_);
        bool is_all_read = rest.empty();
        if constexpr (std::same_as<Message, serf::RelayHeader>) is_all_read = nest(direct(rest), content);
        content.is_guess = likeness != Likeness::exact || !is_all_read;
        return content;
    }

private:
    static bool nest(std::optional<Content> part, Content& content) {
        if (!part) return false;
        content.inner.push_back(std::move(*part));
        return true;
    }

    void describe(const serf::JoinIntent& join, Content& out) {
        add_value("Node", join.node, out);
        add_value("LTime", join.time, out);
    }

    void describe(const serf::LeaveIntent& leave, Content& out) {
        add_value("Node", leave.node, out);
        add_value("LTime", leave.time, out);
        add_value("Prune", leave.prune, out);
    }

    void describe(const serf::UserEventMessage& event, Content& out) {
        add_value("Name", event.name, out);
        add_value("LTime", event.time, out);
        add_value("CC", event.coalesce, out);
        add_value("Payload", event.payload, out);
        if (const auto consul = serf::decode_consul_envelope(event.name, event.payload.bytes))
            describe(*consul, add_part("consul-event", out));
    }

    void describe(const serf::ConsulEnvelope& event, Content& out) {
        add_value("Name", event.name, out);
        add_value("ID", event.id, out);
        add_value("NodeFilter", event.node_filter, out);
        add_value("ServiceFilter", event.service_filter, out);
        add_value("TagFilter", event.tag_filter, out);
        add_value("Payload", event.payload, out);
    }

    void describe(const serf::QueryMessage& query, Content& out) {
        add_value("Name", query.name, out);
        add_value("ID", query.id, out);
        add_value("LTime", query.time, out);
        add_value("SourceNode", query.source, out);
        add_value("Addr", query.address, out);
        add_value("Port", query.port, out);
        add_value("Flags", query.flags, out);
        add_value("RelayFactor", query.relay_factor, out);
        out.fields.push_back({"Timeout", query.timeout, {}, "nanoseconds"});
        const bool is_about_keys = query.name.starts_with(serf::internal_prefix) &&
                                   query.name != serf::query_conflict && query.name != serf::query_ping;
        if (is_about_keys || has_serf_type(query.payload.bytes, SerfType::key_request)) {
            add_hidden("Payload", out);
        } else {
            add_value("Payload", query.payload, out);
        }
        for (const auto& filter : query.filters.items) add_filter(filter.bytes, out);
    }

    void add_filter(BytesView filter, Content& out) {
        if (filter.empty()) return;
        const auto type = static_cast<serf::FilterType>(filter[0]);
        if (type == serf::FilterType::node) add_names("node-filter", filter.subspan(1), out, budget_);
        if (type == serf::FilterType::tag && admit_part(out, budget_))
            nest(read<serf::TagFilter>("tag-filter", filter), out);
    }

    void describe(const serf::TagFilter& filter, Content& out) {
        add_value("Tag", filter.tag, out);
        add_value("Expr", filter.expression, out);
    }

    // A response does not name its query, so the payload's type byte tells what it is.
    void describe(const serf::QueryResponse& response, Content& out) {
        add_value("From", response.from, out);
        add_value("ID", response.id, out);
        add_value("LTime", response.time, out);
        add_value("Ack", (response.flags & serf::QueryResponse::is_ack) != 0, out);
        const BytesView payload = response.payload.bytes;
        if (has_serf_type(payload, SerfType::key_response)) {
            add_hidden("Payload", out);
            nest(read<serf::KeyResponse>("serf-key-response", payload), out);
            return;
        }
        add_value("Payload", response.payload, out);
        if (has_serf_type(payload, SerfType::conflict_response))
            nest(read<serf::ConflictResponse>("serf-conflict-response", payload), out);
    }

    void describe(const serf::KeyResponse& response, Content& out) {
        add_value("Result", response.is_ok, out);
        add_value("Message", response.message, out);
        add_value("KeyCount", response.keys.items.size(), out);
        if (response.is_unsaved) add_value("Unsaved", true, out);
    }

    void describe(const serf::ConflictResponse& member, Content& out) {
        add_value("Name", member.name, out);
        add_value("Addr", member.address, out);
        add_value("Port", member.port, out);
        add_value("Status", member.status, out);
        out.inner.push_back(tags_content(member.tags.tags, budget_));
    }

    void describe(const serf::RelayHeader& relay, Content& out) {
        add_value("DestName", relay.node, out);
        add_value("Addr", relay.to.ip, out);
        add_value("Port", relay.to.port, out);
    }

    TreeBudget& budget_;
};

// --- the state of a push/pull --------------------------------------------------------------------

serf::FieldScan completed(serf::FieldScan scan) {
    std::size_t unlimited = std::numeric_limits<std::size_t>::max();
    scan.advance(unlimited);
    return scan;
}

// Calls `use` with the scan of each struct in an encoded list.
template <class Use>
void scan_each(BytesView list, serf::FieldScan (*begin_scan)(BytesView), const Use& use) {
    msgpack::Reader reader(list, 0);
    std::size_t left = reader.read_array_head();
    for (BytesView rest = reader.rest(); left > 0; --left) {
        const serf::FieldScan scan = completed(begin_scan(rest));
        if (scan.has_failed()) return;
        use(scan);
        rest = scan.rest();
    }
}

void add_status_times(BytesView times, Content& state, TreeBudget& budget) {
    msgpack::Reader reader(times, 0);
    for (std::size_t left = reader.read_map_head(); left > 0; --left) {
        std::string_view name;
        serf::LamportTime time = 0;
        reader.read(name);
        reader.read(time);
        if (reader.has_failed()) return;
        if (!admit_part(state, budget)) continue;
        Content& status = add_part("status", state);
        add_value("Node", name, status);
        add_value("LTime", time, status);
    }
}

void add_past_events(const serf::EventSlot& slot, Content& state, TreeBudget& budget) {
    scan_each(slot.events, serf::scan_event, [&](const serf::FieldScan& fields) {
        const auto event = serf::read_event(fields);
        if (!event || !admit_part(state, budget)) return;
        Content& past = add_part("past-event", state);
        add_value("Name", event->name, past);
        add_value("LTime", slot.time, past);
        add_value("Payload", event->payload, past);
    });
}

}  // namespace

std::optional<Content> serf_message_content(BytesView payload, TreeBudget& budget) {
    if (payload.size() > serf_message_bytes_max) return std::nullopt;
    SerfMessages messages(budget);
    if (has_serf_type(payload, SerfType::relay))
        return messages.read<serf::RelayHeader>("serf-relay", payload);
    return messages.direct(payload);
}

std::optional<Content> serf_state_content(BytesView state, TreeBudget& budget) {
    if (!has_serf_type(state, SerfType::push_pull)) return std::nullopt;
    const serf::FieldScan scan = completed(serf::scan_state(state.subspan(1)));
    const auto decoded = serf::read_state(scan);
    if (!decoded || decoded->status_times.empty()) return std::nullopt;
    Content content{"serf-state"};
    content.is_guess = decoded->left_members.empty() || decoded->events.empty() || !scan.rest().empty();
    add_value("LTime", decoded->time, content);
    add_value("EventLTime", decoded->event_time, content);
    add_value("QueryLTime", decoded->query_time, content);
    add_status_times(decoded->status_times, content, budget);
    add_names("left", decoded->left_members, content, budget);
    scan_each(decoded->events, serf::scan_slot, [&](const serf::FieldScan& fields) {
        const auto slot = serf::read_slot(fields);
        if (slot && !slot->events.empty()) add_past_events(*slot, content, budget);
    });
    return content;
}

std::optional<Content> serf_tags_content(BytesView metadata, BytesView versions, TreeBudget& budget) {
    // Check the magic byte and read the map here. serf::decode_tags() would interpret any other
    // metadata as a role, and malformed tags as an empty set.
    static const std::uint8_t magic = serf::encode_tags({}).front();
    if (metadata.empty() || metadata.size() > serf_tags_bytes_max || metadata[0] != magic)
        return std::nullopt;
    msgpack::Reader reader(metadata.subspan(1), 0);
    serf::TagMap map;
    map.read_from(reader);
    if (reader.has_failed()) return std::nullopt;
    Content content = tags_content(map.tags, budget);
    // A Serf node announces 2 as its lowest delegate version, and 4 or more as its highest.
    const bool speaks_serf = versions.size() > 4 && versions[3] == 2 && versions[4] >= 4;
    content.is_guess = !speaks_serf || !reader.rest().empty();
    return content;
}

}  // namespace memberlist::tools
