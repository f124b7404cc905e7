#include "agent/commands/exact_answer.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include "memberlist/encoding.hpp"

namespace memberlist::agent {

namespace {

struct FieldEncoding {
    std::string_view suffix;
    Result<Bytes> (*parse)(std::string_view text);
};

constexpr std::array field_encodings{FieldEncoding{"_hex", parse_hex}, FieldEncoding{"_bytes", parse_hex},
                                     FieldEncoding{"_base64", parse_base64}};

// Removes the suffix of the encoding: returns "meta" for "meta_hex".
std::string plain_field_of(const std::string& field) { return field.substr(0, field.rfind('_')); }

std::optional<Json> decoded_tags(const Json& encoded) {
    if (!encoded.is_object()) return std::nullopt;
    Json tags = Json::object();
    for (const auto& [hex_name, hex_value] : encoded.items()) {
        if (!hex_value.is_string()) return std::nullopt;
        const auto name = parse_hex(hex_name);
        const auto value = parse_hex(hex_value.get_ref<const std::string&>());
        if (!name || !value) return std::nullopt;
        tags[std::string(as_text(*name))] = as_text(*value);
    }
    // Construct the optional in place, because Json has its own conversion to std::optional.
    return std::optional<Json>(std::in_place, std::move(tags));
}

}  // namespace

std::optional<std::string> decoded_field(const Json& object, const std::string& field) {
    for (const FieldEncoding& encoding : field_encodings) {
        if (!field.ends_with(encoding.suffix)) continue;
        const auto text = object.find(field);
        if (text == object.end() || !text->is_string() || !object.contains(plain_field_of(field))) break;
        if (const auto bytes = encoding.parse(text->get_ref<const std::string&>()))
            return std::string(as_text(*bytes));
    }
    return std::nullopt;
}

bool has_encoded_fields(const Json& object) {
    const auto is_encoded = [](const auto& field) {
        return std::ranges::any_of(
            field_encodings, [&](const FieldEncoding& any) { return field.first.ends_with(any.suffix); });
    };
    return object.is_object() && std::ranges::any_of(object.get_ref<const Json::object_t&>(), is_encoded);
}

Json with_exact_bytes(Json object) {
    if (!object.is_object()) return object;
    for (const auto& entry : object.items()) {
        if (auto bytes = decoded_field(object, entry.key()))
            object.at(plain_field_of(entry.key())) = std::move(*bytes);
    }
    if (auto tags = decoded_tags(object.value("tags_hex", Json()))) {
        object["tags"] = std::move(*tags);
        object.erase("tags_hex");
    }
    return object;
}

}  // namespace memberlist::agent
