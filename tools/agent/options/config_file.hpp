// What configuration files set, and the reader of our own format: TOML, whose keys are the names of
// the options. serf_config.hpp has the reader of Serf's.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "memberlist/result.hpp"

namespace CLI {  // NOLINT(readability-identifier-naming): not ours
class App;
}

namespace memberlist::agent {

// What one key of a file sets.
struct ConfigEntry {
    std::string option;               ///< "--name"
    std::vector<std::string> values;  ///< As on the command line; at least one.
    std::string origin;               ///< See key_in_file().
    bool comes_last = false;          ///< After the values that all files have for this option.
};
using ConfigEntries = std::vector<ConfigEntry>;

// Where the options of an agent come from.
struct ConfigSources {
    struct Path {
        std::string text;
        bool is_serfs = false;  ///< A JSON file or a folder of them, whatever it looks like.
    };
    std::vector<Path> paths;
    bool has_serf_defaults = false;
    ConfigEntries typed;                         ///< Only the options that SIGHUP reloads.
    std::map<std::string, std::string> origins;  ///< Of the options that files have set.
    std::vector<std::string> warnings;           ///< About settings that are ignored.

    // If `message` begins with an option that a file has set, names that file and key instead.
    std::string as_written(const std::string& message) const;
};

// An error names the line. Error: `invalid_argument`.
Result<ConfigEntries> read_toml(const CLI::App& app, const std::string& text, const std::string& path);

// "'node_name' in /etc/serf/serf.json"
std::string key_in_file(std::string_view key, const std::string& path);

// Errors repeat only such words from a file. Others may be secrets, or endless.
bool is_like_a_name(std::string_view word);

}  // namespace memberlist::agent
