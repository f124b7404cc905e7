// JSON as the programs print it and send it over HTTP.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

namespace memberlist::tools {

// Returns `value` on one line that is safe to show in a terminal or an editor: characters that
// steer a terminal, end a line or reorder it are written as \uXXXX, which a parser reads as the
// same text. Bytes that are not UTF-8 become U+FFFD.
std::string json_text(const nlohmann::ordered_json& value);

// Writes what json_text() would, piece by piece. It is for long lists, whose tree would take
// several times their memory and most of their time. The caller pairs the brackets, and begins each
// value of an object with key().
class JsonWriter {
public:
    JsonWriter& open(char bracket);
    JsonWriter& close(char bracket);
    JsonWriter& key(std::string_view name);
    JsonWriter& text(std::string_view bytes);
    JsonWriter& number(std::uint64_t whole);
    JsonWriter& flag(bool is_true);
    JsonWriter& value(const nlohmann::ordered_json& any);
    // Adds the fields of an object, which may be null, to the object that is open.
    JsonWriter& fields(const nlohmann::ordered_json& object);
    std::string take() { return std::move(json_); }

private:
    void separate();

    std::string json_;
};

// Whether the text is printable ASCII without quotes and backslashes, which JSON shows as it is.
bool is_plain_text(std::string_view text);

}  // namespace memberlist::tools
