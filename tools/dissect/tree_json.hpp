// Converts the tree of a decoded packet or stream to JSON, in this form:
//
//   LAYER    {"kind", "offset", "length", "fields": {NAME: VALUE}, "unfolds": {"as", "bytes"},
//             "layers": [LAYER], "problem": {"offset", "code", "message"}, "content": CONTENT}
//            (all but the first three are optional)
//   CONTENT  {"kind", "guess": true, "fields": {NAME: VALUE}, "parts": [CONTENT], "omitted"}
//            (all but the first are optional)
//   VALUE    a number, text, true or false; null for nil bytes; {"bytes", "hex"} for other bytes
//            and for text that is not UTF-8; an array for coordinates and versions ([protocol min,
//            max, current, delegate min, max, current])
#pragma once

#include "dissect/layer.hpp"
#include "text/json_output.hpp"

namespace memberlist::tools {

void write_json(const Layer& tree, JsonWriter& out);
std::string to_json(const Layer& tree);

}  // namespace memberlist::tools
