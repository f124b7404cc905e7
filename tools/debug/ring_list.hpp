// The hash rings of a dskit node: as tables for people, and as JSON.
#pragma once

#include <string>
#include <vector>

#include "transports/rings.hpp"

namespace memberlist::tools {

// Returns a heading and a table for each ring. `now`: in Unix seconds.
std::vector<std::string> ring_tables(const transports::Rings& found, std::int64_t now);

// Returns what the tables do not show, for standard error.
std::vector<std::string> ring_notes(const transports::Rings& found);

// Returns one JSON object per instance.
std::vector<std::string> ring_lines(const transports::Rings& found, std::int64_t now);

}  // namespace memberlist::tools
