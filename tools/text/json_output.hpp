// JSON as the programs print it and send it over HTTP.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

namespace memberlist::tools {

// Returns `value` on one line that is safe to show in a terminal or an editor: characters that
// steer a terminal, end a line or reorder it are written as \uXXXX, which a parser reads as the
// same text. Bytes that are not UTF-8 become U+FFFD.
std::string json_text(const nlohmann::ordered_json& value);

}  // namespace memberlist::tools
