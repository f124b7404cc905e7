#include "text/json_output.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "text/character.hpp"

namespace memberlist::tools {

namespace {

// DEL and the C1 controls, the marks and overrides of direction, and the separators of lines and
// paragraphs. JSON itself demands escapes only below U+0020.
constexpr CharacterRange steering_ranges[] = {
    {0x7f, 0x9f}, {0x61c, 0x61c}, {0x200e, 0x200f}, {0x2028, 0x202e}, {0x2066, 0x2069}};

bool is_plain_ascii(char byte) { return static_cast<unsigned char>(byte) < 0x7f; }

void append_escape(char32_t code, std::string& text) {
    constexpr std::string_view digits = "0123456789abcdef";
    text += "\\u";
    for (const unsigned shift : {12U, 8U, 4U, 0U}) text += digits[(code >> shift) & 0xfU];
}

}  // namespace

// The library can only escape all characters beyond ASCII, which would make "Zürich" unreadable.
std::string json_text(const nlohmann::ordered_json& value) {
    std::string json = value.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
    if (std::ranges::all_of(json, is_plain_ascii)) return json;
    std::string escaped;
    escaped.reserve(json.size());
    Character next;
    for (std::string_view rest = json; !rest.empty(); rest.remove_prefix(next.bytes)) {
        next = first_character(rest);
        if (next.is_in(steering_ranges)) {
            append_escape(next.code, escaped);
        } else {
            escaped.append(rest, 0, next.bytes);
        }
    }
    return escaped;
}

bool is_plain_text(std::string_view text) {
    return std::ranges::all_of(text, [](char c) { return c >= ' ' && c < 0x7f && c != '"' && c != '\\'; });
}

void JsonWriter::separate() {
    const char last = json_.empty() ? '[' : json_.back();
    if (last != '[' && last != '{' && last != ':') json_ += ',';
}

JsonWriter& JsonWriter::open(char bracket) {
    separate();
    json_ += bracket;
    return *this;
}

JsonWriter& JsonWriter::close(char bracket) {
    json_ += bracket;
    return *this;
}

JsonWriter& JsonWriter::key(std::string_view name) {
    text(name).json_ += ':';
    return *this;
}

JsonWriter& JsonWriter::text(std::string_view bytes) {
    if (!is_plain_text(bytes)) return value(bytes);
    open('"').json_ += bytes;
    return close('"');
}

JsonWriter& JsonWriter::number(std::uint64_t whole) {
    separate();
    json_ += std::to_string(whole);
    return *this;
}

JsonWriter& JsonWriter::flag(bool is_true) {
    separate();
    json_ += is_true ? "true" : "false";
    return *this;
}

JsonWriter& JsonWriter::value(const nlohmann::ordered_json& any) {
    separate();
    json_ += any.is_null() ? "null" : json_text(any);
    return *this;
}

JsonWriter& JsonWriter::fields(const nlohmann::ordered_json& object) {
    for (const auto& field : object.items()) key(field.key()).value(field.value());
    return *this;
}

}  // namespace memberlist::tools
