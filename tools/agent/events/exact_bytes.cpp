#include "agent/events/exact_bytes.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "memberlist/encoding.hpp"
#include "memberlist/text.hpp"
#include "text/json_output.hpp"

namespace memberlist::agent {

namespace {

bool is_binary(std::string_view bytes) {
    return !tools::is_plain_text(bytes) && render_text(bytes, bytes.size(), TextForm::utf8) != bytes;
}

}  // namespace

void add_hex_if_binary(const std::string& field, std::string_view bytes, nlohmann::ordered_json& object) {
    if (is_binary(bytes)) object[field + "_hex"] = to_hex(as_bytes(bytes));
}

void add_base64_if_binary(const std::string& field, std::string_view bytes, nlohmann::ordered_json& object) {
    if (is_binary(bytes)) object[field + "_base64"] = to_base64(as_bytes(bytes));
}

void add_tags_hex_if_binary(const serf::Tags& tags, nlohmann::ordered_json& object) {
    const auto has_binary_part = [](const auto& tag) {
        return is_binary(tag.first) || is_binary(tag.second);
    };
    if (std::ranges::none_of(tags, has_binary_part)) return;
    for (const auto& [name, value] : tags)
        object["tags_hex"][to_hex(as_bytes(name))] = to_hex(as_bytes(value));
}

}  // namespace memberlist::agent
