#include "memberlist/status.hpp"

#include "base/counter_rows.hpp"
#include "base/table_rows.hpp"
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
    Json json;
    for (const CounterRow& row : counter_rows) json[row.name] = row.value_in(stats);
    json["drops"] = Json::object();
    for (const DropCount& drop : stats.drops) json["drops"][drop.reason] = drop.count;
    Json accusers = Json::array();
    for (const AccuserCount& accuser : stats.top_accusers) {
        Json entry;
        add_text("name", as_bytes(accuser.name), entry);
        entry["count"] = accuser.count;
        accusers.push_back(std::move(entry));
    }
    json["top_accusers"] = std::move(accusers);
    json["tables"] = Json::array();
    for (const TableStats& table : stats.tables) {
        Json& entry = json["tables"].emplace_back();
        add_text("name", as_bytes(table.name), entry);
        for (const TableRow& row : table_rows) entry[row.json_name()] = row.value_in(table);
    }
    return json;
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
