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

    std::string_view key;   ///< The JSON key, in lower case; empty if Serf has only a flag.
    std::string_view flag;  ///< Serf's flag, without dashes; empty if Serf has only a JSON key.
    Kind kind;
    std::string_view option;  ///< Our equivalent option; empty if we have none.
    /// For a boolean setting, the value that our option gets if the setting is true. For a setting
    /// that we lack, the advice for the user.
    std::string_view text = {};

    // Whether `value` means "not set". Serf reads an empty text, zero and false that way, so they
    // replace no earlier value.
    bool is_unset_by(std::string_view value) const;

    // Whether the setting supplies a secret key. An empty value then leaves the gossip or the RPC
    // unprotected.
    bool supplies_key() const;
};

std::span<const SerfSetting> serf_settings();

// A hidden option that collects the settings that have no effect, and may deserve a warning:
// settings that we lack, and empty ones that should supply a key or a seed. Its values are their
// JSON keys or flags.
inline constexpr const char* unsupported_option = "--serf-unsupported";
inline constexpr const char* serf_defaults_option = "--serf-defaults";

// Translates one of Serf's JSON files into our options. Error: `invalid_argument`, whose message
// never quotes a secret.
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
