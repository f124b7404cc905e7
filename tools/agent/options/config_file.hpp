// The reader of our own format of configuration files: TOML, whose keys are the names of the
// options. serf_config.hpp has the reader of Serf's.
#pragma once

#include <string>
#include <string_view>

#include "agent/options/given_options.hpp"
#include "memberlist/result.hpp"

namespace memberlist::agent {

class OptionTable;

// Parses a TOML configuration file. Error: `invalid_argument`, whose message names the line.
Result<ConfigEntries> read_toml(const OptionTable& table, const std::string& text, const std::string& path);

// Describes a key for an error message, such as "'node_name' in /etc/serf/serf.json".
std::string key_in_file(std::string_view key, const std::string& path);

// Whether `word` looks like the name of an option. Error messages quote only such words from a
// file, because other text may be secret or very long.
bool is_like_a_name(std::string_view word);

}  // namespace memberlist::agent
