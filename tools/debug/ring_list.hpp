// Formats the hash rings that a node of Grafana's dskit gossips: as tables for people, and as JSON.
#pragma once

#include <string>
#include <vector>

#include "transports/rings.hpp"

namespace memberlist::tools {

// Returns a heading and a table for each ring. `now`: in Unix seconds.
std::vector<std::string> ring_tables(const transports::Rings& found, std::int64_t now);

// Returns notes for standard error about what the tables do not show: keys that hold no ring, or
// that the node has no rings.
std::vector<std::string> ring_notes(const transports::Rings& found);

// Returns one JSON object per instance and per partition.
std::vector<std::string> ring_lines(const transports::Rings& found, std::int64_t now);

}  // namespace memberlist::tools
