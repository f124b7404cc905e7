// The options as the user gave them: texts that know where they came from, whether that was the
// command line, a file or a variable.
#pragma once

#include <map>
#include <string>
#include <vector>

namespace memberlist::agent {

// What one flag, one key of a file or one variable sets.
struct ConfigEntry {
    std::string option;               ///< "--name". Of several names, the first.
    std::vector<std::string> values;  ///< As on the command line; at least one. A switch has
                                      ///< "true" or "false".
    std::string origin;               ///< For messages: the flag as it was typed, or key_in_file().
    bool comes_last = false;          ///< After the values that all files have for this option.
};
using ConfigEntries = std::vector<ConfigEntry>;

// One entry for each option that some source has set.
class GivenOptions {
public:
    void replace(ConfigEntry entry);
    // Keeps the values that the option has already.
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
        bool is_serfs = false;  ///< A JSON file or a folder of them, whatever it looks like.
    };
    std::vector<Path> paths;
    bool has_serf_defaults = false;
    ConfigEntries typed;                         ///< Only the options that SIGHUP reloads.
    std::map<std::string, std::string> origins;  ///< By option.
    std::vector<std::string> warnings;           ///< About settings that are ignored.

    // How a message names the option: "--bind", or "'bind' in agent.toml".
    std::string origin_of(const std::string& option) const;
    // The same with a value: "--bind 10.0.0.1", or "'bind' in agent.toml: 10.0.0.1".
    std::string origin_of(const std::string& option, const std::string& value) const;
};

}  // namespace memberlist::agent
