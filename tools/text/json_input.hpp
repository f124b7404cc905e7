// Parses JSON that people have written.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "memberlist/result.hpp"

namespace memberlist::tools {

// The error names the line and repeats nothing of the text, which may hold secrets.
Result<nlohmann::json> parse_json_text(const std::string& text);

}  // namespace memberlist::tools
