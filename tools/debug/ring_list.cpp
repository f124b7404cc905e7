#include "debug/ring_list.hpp"

#include <cmath>
#include <nlohmann/json.hpp>

#include "common/text_fields.hpp"
#include "common/text_table.hpp"
#include "memberlist/text.hpp"

namespace memberlist::tools {

namespace {

std::string ring_cell(std::string_view text) {
    return text.empty() ? "-" : render_text(text, name_bytes_shown, TextForm::field);
}

std::string percent(double share) {
    const long tenths = std::lround(share * 1'000);
    return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + "%";
}

}  // namespace

std::vector<std::string> ring_tables(const transports::Rings& found, std::int64_t now) {
    std::vector<std::string> lines;
    for (const auto& [key, instances] : found.rings) {
        if (!lines.empty()) lines.emplace_back();
        lines.push_back("ring " + ring_cell(key) + ": " + std::to_string(instances.size()) +
                        (instances.size() == 1 ? " instance" : " instances"));
        std::vector<TextRow> rows{{"INSTANCE", "ADDRESS", "STATE", "ZONE", "HEARTBEAT", "TOKENS", "SHARE"}};
        for (const auto& [id, instance] : instances) {
            rows.push_back({ring_cell(id), ring_cell(instance.address), instance.state_name(),
                            ring_cell(instance.zone), instance.heartbeat_age_text(now),
                            std::to_string(instance.tokens), percent(instance.share)});
        }
        for (std::string& line : text_table(rows)) lines.push_back(std::move(line));
    }
    return lines;
}

std::vector<std::string> ring_notes(const transports::Rings& found) {
    std::vector<std::string> lines;
    if (found.rings.empty()) lines.emplace_back("this node has no rings");
    for (const auto& [key, codec] : found.other_keys)
        lines.push_back("not shown: " + ring_cell(key) + ", which holds a " + ring_cell(codec));
    return lines;
}

std::vector<std::string> ring_lines(const transports::Rings& found, std::int64_t now) {
    std::vector<std::string> lines;
    for (const auto& [key, instances] : found.rings) {
        for (const auto& [id, instance] : instances) {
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
            lines.push_back(fields.dump());
        }
    }
    return lines;
}

}  // namespace memberlist::tools
