// The configuration of Go's `serf agent`, in terms of our options: its JSON files, its flags and
// its defaults. Go: cmd/serf/command/agent, config.go and command.go.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "agent/options/config_file.hpp"

namespace CLI {  // NOLINT(readability-identifier-naming): not ours
class App;
}

namespace memberlist::agent {

// One setting of Serf's agent.
struct SerfSetting {
    enum class Kind { text, number, duration, flag, list, tags, role, object };

    std::string_view key;   ///< In JSON, in lower case. Empty: there is only the flag.
    std::string_view flag;  ///< Without dashes. Empty: there is only the key.
    Kind kind;
    std::string_view option;     ///< Ours. Empty: we have none.
    std::string_view text = {};  ///< The option's value for a flag that is set, or else the advice.

    // Serf takes an empty text, zero and false for "not set", so they replace no earlier value.
    bool is_unset_by(std::string_view value) const;

    // Whether it supplies a key. An empty value then leaves the gossip or the RPC unprotected.
    bool supplies_key() const;
};

std::span<const SerfSetting> serf_settings();

// Stands for the settings that have no effect, and may deserve a warning: those that we do not
// have, and empty ones that should supply a key. Its values are their JSON keys or flags.
inline constexpr const char* unsupported_option = "--serf-unsupported";
inline constexpr const char* serf_defaults_option = "--serf-defaults";

// Translates one JSON file. No error repeats a secret. Error: `invalid_argument`.
Result<ConfigEntries> read_serf_json(const std::string& text, const std::string& path);

// Turns `agent` and Serf's flags into our options. `arguments` begin with the program's name. Our
// own options stay as they are, and so do any other command and its arguments.
// `ours` is a parser with our options.
std::vector<std::string> translate_serf_arguments(const CLI::App& ours,
                                                  const std::vector<std::string>& arguments);

// Gives the options Serf's defaults, and reads addresses as Serf does. Error: `invalid_argument` if
// a host name cannot be resolved.
Result<void> use_serf_defaults(GivenOptions& given);

}  // namespace memberlist::agent
