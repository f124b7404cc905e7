// Parses JSON that people have written. The functions are inline, because the transports library
// contains this module, too, and should not depend on the JSON library.
#pragma once

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>

#include "base/plain_text.hpp"

#include "files/saved_text.hpp"

namespace memberlist {

// Describes a syntax error without quoting the text. The JSON library's own message ends with what
// it has read last, which may be a secret key, so that part is cut off.
inline std::string json_syntax_error(std::string_view text, const nlohmann::json::parse_error& error) {
    const std::size_t at = std::min(error.byte, text.size()) - 1;
    std::string_view why = error.what();
    why = why.substr(0, why.find("; last read"));
    if (const auto dash = why.find(" - "); dash != why.npos) why.remove_prefix(dash + 3);
    std::string message = line_at(text, at) + ": invalid JSON: ";
    // Comments are refused instead of skipped, because writing the file back would erase them.
    if (text[at] == '#' || text[at] == '/') return message + "it cannot have comments";
    const bool is_closing = text[at] == '}' || text[at] == ']';
    message += why;
    if (is_closing && trimmed(text.substr(0, at)).ends_with(',')) message += "; remove the comma before it";
    return message;
}

// The error names the line and repeats nothing of the text, which may hold secrets.
inline Result<nlohmann::json> parse_json_text(const std::string& text) {
    if (trimmed(text).empty())
        return Error{Errc::invalid_argument, "the file is empty, but must contain JSON"};
    try {
        return nlohmann::json::parse(text);
    } catch (const nlohmann::json::parse_error& error) {
        return Error{Errc::invalid_argument, json_syntax_error(text, error)};
    } catch (const nlohmann::json::out_of_range&) {
        return Error{Errc::invalid_argument, "contains a number; put the value in quotes"};
    }
}

}  // namespace memberlist
