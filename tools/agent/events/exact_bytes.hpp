// JSON cannot hold bytes that are not UTF-8: a field shows them as U+FFFD. These functions add a
// second field with the exact bytes in that case, and only then. commands/answer_text.cpp reads it.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "serf/member.hpp"

namespace memberlist::agent {

// Adds FIELD_hex if `bytes` are not UTF-8.
void add_hex_if_binary(const std::string& field, std::string_view bytes, nlohmann::ordered_json& object);
// Adds FIELD_base64 if `bytes` are not UTF-8.
void add_base64_if_binary(const std::string& field, std::string_view bytes, nlohmann::ordered_json& object);
// Adds `tags_hex` if a name or a value is not UTF-8: all tags, with names and values in
// hexadecimal.
void add_tags_hex_if_binary(const serf::Tags& tags, nlohmann::ordered_json& object);

}  // namespace memberlist::agent
