#include "debug/member_list.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>

#include "memberlist/encoding.hpp"
#include "memberlist/node.hpp"
#include "memberlist/text.hpp"
#include "text/json_output.hpp"
#include "text/text_fields.hpp"
#include "text/text_table.hpp"

namespace memberlist::tools {

namespace {

constexpr std::size_t meta_bytes_shown = 64;
constexpr std::size_t state_column = 2;

struct Versions {
    int min, max, speaks;
    std::string to_string() const {
        return std::to_string(speaks) + " (" + std::to_string(min) + "-" + std::to_string(max) + ")";
    }
};

// The protocol versions are bytes 0 to 2 of the vector, those of the application bytes 3 to 5.
std::optional<Versions> versions_at(BytesView vector, std::size_t at) {
    if (vector.size() < at + 3) return std::nullopt;
    return Versions{vector[at], vector[at + 1], vector[at + 2]};
}

std::string state_of(const wire::PushNodeState& node) {
    const bool is_known = node.state >= 0 && node.state <= static_cast<std::int64_t>(NodeState::left);
    return is_known ? std::string(node_state_name(static_cast<NodeState>(node.state)))
                    : std::to_string(node.state);
}

std::string address_of(const wire::PushNodeState& node) {
    const auto ip = IpAddress::from_bytes(node.address.bytes);
    return ip ? SocketAddress{.ip = *ip, .port = node.port, .scope_id = 0}.to_string()
              : to_hex(node.address.bytes);
}

std::vector<wire::PushNodeState> by_name(const wire::PushPull& state) {
    auto nodes = state.nodes;
    std::sort(nodes.begin(), nodes.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
    return nodes;
}

std::string meta_cell(BytesView meta) {
    const auto tags = tags_in(meta);
    if (!tags) return meta.empty() ? "-" : readable_text(as_text(meta), meta_bytes_shown);
    std::string cell;
    for (const auto& [name, value] : *tags)
        cell += (cell.empty() ? "" : ",") + readable_text(name, meta.size()) + '=' +
                readable_text(value, meta.size());
    return cell.empty() ? "-" : cell;
}

TextRow row_of(const wire::PushNodeState& node) {
    const auto protocol = versions_at(node.versions.bytes, 0);
    return {readable_text(node.name, name_bytes_shown),
            address_of(node),
            state_of(node),
            std::to_string(node.incarnation),
            protocol ? protocol->to_string() : "-",
            meta_cell(node.meta.bytes)};
}

std::string colored(const std::string& state) {
    const char* const color = state == "alive"     ? "32"
                              : state == "suspect" ? "33"
                              : state == "dead"    ? "31"
                                                   : "2";
    return "\x1b[" + std::string(color) + "m" + state + "\x1b[0m";
}

std::string summary(const std::vector<wire::PushNodeState>& nodes) {
    std::string line = std::to_string(nodes.size()) + (nodes.size() == 1 ? " member" : " members");
    const char* separator = ": ";
    for (const auto state : {NodeState::alive, NodeState::suspect, NodeState::dead, NodeState::left}) {
        const auto count = std::count_if(nodes.begin(), nodes.end(), [state](const auto& node) {
            return node.state == static_cast<std::int64_t>(state);
        });
        if (count == 0) continue;
        line.append(separator).append(std::to_string(count)).append(" ").append(node_state_name(state));
        separator = ", ";
    }
    return line;
}

nlohmann::ordered_json to_json(const std::optional<Versions>& versions) {
    if (!versions) return nullptr;
    return {{"speaks", versions->speaks}, {"min", versions->min}, {"max", versions->max}};
}

}  // namespace

std::vector<std::string> member_table(const wire::PushPull& state, bool in_color) {
    const auto nodes = by_name(state);
    std::vector<TextRow> rows{{"NAME", "ADDRESS", "STATE", "INCARNATION", "PROTOCOL", "META"}};
    std::transform(nodes.begin(), nodes.end(), std::back_inserter(rows), row_of);
    const auto color = [in_color](std::size_t column, const std::string& cell) {
        return in_color && column == state_column ? colored(cell) : cell;
    };
    std::vector<std::string> lines = text_table(rows, color);
    lines.push_back(summary(nodes));
    return lines;
}

std::vector<std::string> member_lines(const wire::PushPull& state) {
    std::vector<std::string> lines;
    for (const wire::PushNodeState& node : by_name(state)) {
        nlohmann::ordered_json fields;
        add_name("name", node.name, TextForm::utf8, fields);
        fields["address"] = address_of(node);
        fields["state"] = state_of(node);
        fields["incarnation"] = node.incarnation;
        fields["protocol"] = to_json(versions_at(node.versions.bytes, 0));
        fields["delegate"] = to_json(versions_at(node.versions.bytes, 3));
        const std::string_view meta = as_text(node.meta.bytes);
        fields["meta"] = render_text(meta, meta.size(), TextForm::utf8);
        if (fields["meta"] != meta) fields["meta_hex"] = to_hex(node.meta.bytes);
        if (const auto tags = tags_in(node.meta.bytes)) fields["tags"] = *tags;
        lines.push_back(json_text(fields));
    }
    return lines;
}

}  // namespace memberlist::tools
