#include "memberlist/status.hpp"

#include "memberlist/encoding.hpp"
#include "memberlist/text.hpp"
#include "status/json.hpp"

namespace memberlist {

namespace status {

namespace {

void add_text(const std::string& field, BytesView bytes, Json& to) {
    const std::string_view text = as_text(bytes);
    to[field] = render_text(text, text.size(), TextForm::utf8);
    if (to[field] != text) to[field + "_hex"] = to_hex(bytes);
}

template <class Counts, class Key>
Json counted(const Counts& counts, Key key) {
    Json json = Json::object();
    for (const auto& entry : counts) json[entry.*key] = entry.count;
    return json;
}

}  // namespace

Json to_json(const Node& node) {
    Json json;
    add_text("name", as_bytes(node.name), json);
    json["address"] = node.address.to_string();
    json["state"] = node.is_unreachable ? "unreachable" : node_state_name(node.state);
    json["incarnation"] = node.incarnation;
    json["protocol"] = node.versions.protocol;
    json["delegate_version"] = node.versions.delegate;
    add_text("meta", node.meta, json);
    return json;
}

Json to_json(const Stats& stats) {
    Json accusers = Json::array();
    for (const AccuserCount& accuser : stats.top_accusers) {
        Json entry;
        add_text("name", as_bytes(accuser.name), entry);
        entry["count"] = accuser.count;
        accusers.push_back(std::move(entry));
    }
    const auto age = std::chrono::duration_cast<std::chrono::milliseconds>(stats.oldest_broadcast_age);
    return {
        {"alive", stats.alive},
        {"suspect", stats.suspect},
        {"unreachable", stats.unreachable},
        {"dead", stats.dead},
        {"left", stats.left},
        {"lost", stats.lost},
        {"health_score", stats.health_score},
        {"queued_broadcasts", stats.queued_broadcasts},
        {"oldest_broadcast_age_ms", age.count()},
        {"queued_topic_broadcasts", stats.queued_topic_broadcasts},
        {"probes", stats.probes},
        {"probes_failed", stats.probes_failed},
        {"degraded_probes", stats.degraded_probes},
        {"degraded_timeouts", stats.degraded_timeouts},
        {"alive_messages", stats.alive_messages},
        {"suspect_messages", stats.suspect_messages},
        {"dead_messages", stats.dead_messages},
        {"refutations", stats.refutations},
        {"name_conflicts", stats.name_conflicts},
        {"corrections", stats.corrections},
        {"heal_attempts", stats.heal_attempts},
        {"broadcasts_dropped", stats.broadcasts_dropped},
        {"states_merged", stats.states_merged},
        {"events", stats.events},
        {"events_dropped", stats.events_dropped},
        {"topic_broadcasts_dropped", stats.topic_broadcasts_dropped},
        {"relayed_messages", stats.relayed_messages},
        {"relayed_messages_dropped", stats.relayed_messages_dropped},
        {"datagrams_received", stats.datagrams_received},
        {"datagrams_sent", stats.datagrams_sent},
        {"datagrams_dropped", stats.datagrams_dropped},
        {"streams_accepted", stats.streams_accepted},
        {"streams_dialed", stats.streams_dialed},
        {"user_messages_received", stats.user_messages_received},
        {"user_messages_sent", stats.user_messages_sent},
        {"drops", counted(stats.drops, &DropCount::reason)},
        {"top_accusers", std::move(accusers)},
    };
}

}  // namespace status

std::string status_json(const Memberlist& list) {
    status::Json members = status::Json::array();
    for (const Node& member : list.snapshot().copies()) members.push_back(status::to_json(member));
    const status::Json all{{"node", status::to_json(list.local_node())["name"]},
                           {"members", std::move(members)},
                           {"stats", status::to_json(list.stats())}};
    return all.dump();
}

}  // namespace memberlist
