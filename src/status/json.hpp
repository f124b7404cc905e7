// Members and counters as JSON values. The agent builds its answers from them, too.
#pragma once

#include <nlohmann/json.hpp>

#include "memberlist/node.hpp"
#include "memberlist/stats.hpp"

namespace memberlist::status {

// A JSON value whose objects keep their fields in the order of insertion.
using Json = nlohmann::ordered_json;

// Names and metadata are text. If one is not valid UTF-8, a field with all its bytes in hexadecimal
// follows: `name_hex` or `meta_hex`.
Json to_json(const Node& node);

// Every field of Stats under its own name; durations in milliseconds, with `_ms` behind the name.
Json to_json(const Stats& stats);

}  // namespace memberlist::status
