#include "debug/ring_list.hpp"

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>

#include "base/plain_text.hpp"
#include "memberlist/text.hpp"
#include "text/json_output.hpp"
#include "text/text_fields.hpp"
#include "text/text_table.hpp"

namespace memberlist::tools {

namespace {

std::string ring_cell(std::string_view text) {
    return text.empty() ? "-" : readable_text(text, name_bytes_shown);
}

std::string percent(double share) {
    const long tenths = std::lround(share * 1'000);
    return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + "%";
}

using transports::age_text;
using transports::RingInstance;
using transports::RingPartition;

TextRow instance_row(const std::string& id, const RingInstance& instance, std::int64_t now) {
    std::string versions;
    for (const auto& [component, version] : instance.versions)
        versions +=
            (versions.empty() ? "" : ",") + std::to_string(component) + ":v" + std::to_string(version);
    return {ring_cell(id),
            ring_cell(instance.address),
            instance.state_name(),
            ring_cell(instance.zone),
            instance.heartbeat_age_text(now),
            std::to_string(instance.tokens),
            percent(instance.share),
            instance.registered > 0 ? age_text(instance.registered, now) : "-",
            instance.is_read_only ? "since " + age_text(instance.read_only_updated, now) : "-",
            ring_cell(versions)};
}

TextRow partition_row(std::int32_t id, const RingPartition& partition, std::int64_t now) {
    const std::string owners = joined(partition.owners, ",", ring_cell);
    return {std::to_string(id),
            partition.state_name() + (partition.is_locked ? ",locked" : ""),
            age_text(partition.state_since, now),
            owners.empty() ? "-" : owners,
            std::to_string(partition.tokens),
            percent(partition.share)};
}

// Appends the heading and the table of one ring. Trailing columns after SHARE are left out if they
// are empty in every row.
void add_ring_table(const std::string& key, const std::string& noun, std::vector<TextRow> rows,
                    std::vector<std::string>& lines) {
    const auto ends_blank = [](const TextRow& row) { return row.back() == "-"; };
    while (rows.front().back() != "SHARE" && std::all_of(rows.begin() + 1, rows.end(), ends_blank)) {
        for (TextRow& row : rows) row.pop_back();
    }
    if (!lines.empty()) lines.emplace_back();
    lines.push_back("ring " + ring_cell(key) + ": " + std::to_string(rows.size() - 1) + " " + noun +
                    (rows.size() == 2 ? "" : "s"));
    for (std::string& line : text_table(rows)) lines.push_back(std::move(line));
}

nlohmann::ordered_json instance_fields(const std::string& key, const std::string& id,
                                       const RingInstance& instance, std::int64_t now) {
    nlohmann::ordered_json fields;
    add_name("ring", key, TextForm::utf8, fields);
    add_name("instance", id, TextForm::utf8, fields);
    add_name("address", instance.address, TextForm::utf8, fields);
    fields["state"] = instance.state_name();
    add_name("zone", instance.zone, TextForm::utf8, fields);
    fields["heartbeat"] = instance.heartbeat;
    fields["heartbeat_age_s"] = instance.heartbeat_age(now);
    fields["tokens"] = instance.tokens;
    fields["share"] = instance.share;
    if (instance.registered > 0) fields["registered"] = instance.registered;
    if (instance.is_read_only) fields["read_only"] = true;
    if (instance.read_only_updated > 0) fields["read_only_updated"] = instance.read_only_updated;
    for (const auto& [component, version] : instance.versions)
        fields["versions"][std::to_string(component)] = version;
    return fields;
}

// The JSON of a partition also has the fields of an instance, because scripts expect those fields
// in every line.
nlohmann::ordered_json partition_fields(const std::string& key, std::int32_t id,
                                        const RingPartition& partition) {
    auto fields = instance_fields(
        key, "", {.address = "", .zone = "", .tokens = partition.tokens, .share = partition.share}, 0);
    fields["state"] = partition.state_name();
    fields["partition"] = id;
    fields["state_since"] = partition.state_since;
    fields["locked"] = partition.is_locked;
    fields["owners"] = nlohmann::ordered_json::array();
    for (const std::string& owner : partition.owners)
        fields["owners"].push_back(render_text(owner, name_bytes_shown, TextForm::utf8));
    return fields;
}

}  // namespace

// Leaves out instances that have left, as dskit's own status page for a ring does.
std::vector<std::string> ring_tables(const transports::Rings& found, std::int64_t now) {
    std::vector<std::string> lines;
    for (const auto& [key, instances] : found.rings) {
        std::vector<TextRow> rows{{"INSTANCE", "ADDRESS", "STATE", "ZONE", "HEARTBEAT", "TOKENS", "SHARE",
                                   "REGISTERED", "READ-ONLY", "VERSIONS"}};
        for (const auto& [id, instance] : instances) {
            if (instance.state != RingInstance::left) rows.push_back(instance_row(id, instance, now));
        }
        add_ring_table(key, "instance", std::move(rows), lines);
    }
    for (const auto& [key, partitions] : found.partitions) {
        std::vector<TextRow> rows{{"PARTITION", "STATE", "SINCE", "OWNERS", "TOKENS", "SHARE"}};
        for (const auto& [id, partition] : partitions) rows.push_back(partition_row(id, partition, now));
        add_ring_table(key, "partition", std::move(rows), lines);
    }
    return lines;
}

std::vector<std::string> ring_notes(const transports::Rings& found) {
    std::vector<std::string> lines;
    if (found.rings.empty() && found.partitions.empty()) lines.emplace_back("this node has no rings");
    for (const auto& [key, codec] : found.other_keys)
        lines.push_back("not shown: " + ring_cell(key) + ", which holds a " + ring_cell(codec));
    return lines;
}

std::vector<std::string> ring_lines(const transports::Rings& found, std::int64_t now) {
    std::vector<std::string> lines;
    for (const auto& [key, instances] : found.rings) {
        for (const auto& [id, instance] : instances)
            lines.push_back(json_text(instance_fields(key, id, instance, now)));
    }
    for (const auto& [key, partitions] : found.partitions) {
        for (const auto& [id, partition] : partitions)
            lines.push_back(json_text(partition_fields(key, id, partition)));
    }
    return lines;
}

}  // namespace memberlist::tools
