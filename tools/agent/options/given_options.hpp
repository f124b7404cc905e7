// The options as the user gave them: unparsed texts, each with its origin, which is the command
// line, a file or an environment variable.
#pragma once

#include <map>
#include <string>
#include <vector>

namespace memberlist::agent {

// What one flag, one key of a file or one variable sets.
struct ConfigEntry {
    /// The option, as "--name". If it has several names, this is the first.
    std::string option;
    /// The values as they would be typed on the command line; at least one. A switch has "true" or
    /// "false".
    std::vector<std::string> values;
    std::string origin;  ///< For messages: the flag as it was typed, or key_in_file().
    /// Whether to apply this entry after the other entries of all files.
    bool comes_last = false;
};
using ConfigEntries = std::vector<ConfigEntry>;

// One entry for each option that some source has set.
class GivenOptions {
public:
    void replace(ConfigEntry entry);
    // Adds the entry's values to those that the option already has.
    void append(const ConfigEntry& entry);

    // Null if the option is not given.
    const ConfigEntry* find(const std::string& option) const;
    ConfigEntry* find(const std::string& option);
    // Whether a switch is given and not false.
    bool is_on(const std::string& option) const;

    const std::map<std::string, ConfigEntry>& entries() const { return entries_; }

private:
    std::map<std::string, ConfigEntry> entries_;
};

// What a running agent remembers of where its options came from.
struct ConfigSources {
    struct Path {
        std::string text;
        /// Whether the path is read as Serf's JSON, one file or a folder, regardless of its name or
        /// content.
        bool is_serfs = false;
    };
    std::vector<Path> paths;
    bool has_serf_defaults = false;
    /// The entries from the command line, but only for options that SIGHUP reloads.
    ConfigEntries typed;
    /// Maps each given option to its ConfigEntry::origin.
    std::map<std::string, std::string> origins;
    std::vector<std::string> warnings;  ///< Warnings about settings that are ignored.
    /// The origin of an empty key, which usually means that a secret is missing. Only set if the
    /// node does not encrypt.
    std::string empty_key;

    // How a message names the option: "--bind", or "'bind' in agent.toml".
    std::string origin_of(const std::string& option) const;
    // Names the option together with a value: "--bind 10.0.0.1", or "'bind' in agent.toml:
    // 10.0.0.1".
    std::string origin_of(const std::string& option, const std::string& value) const;
};

}  // namespace memberlist::agent
