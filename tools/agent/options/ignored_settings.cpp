#include "agent/options/ignored_settings.hpp"

#include <cstdlib>
#include <filesystem>

#include "agent/options/serf_config.hpp"
#include "base/plain_text.hpp"
#include "files/saved_text.hpp"
#include "files/small_file.hpp"

namespace memberlist::agent {

namespace {

// Handles the empty value that `origin` gives for `option`, which usually means that a secret or a
// list of seeds was lost on its way. It does not matter if another source has supplied a value.
Result<void> note_empty_value(std::string_view option, const std::string& origin, Options& options) {
    if (option == "--join") {
        if (!options.config.seeds.empty()) return {};
        return Error{Errc::invalid_argument,
                     origin +
                         " has an empty seed, and there is no other; name a member, or remove the "
                         "setting to start a new cluster"};
    }
    if (option == "--rpc-auth") {
        if (options.serf.has_open_rpc())
            options.sources.warnings.push_back(origin + " is empty, so the RPC needs no key");
    } else if (!options.config.keyring && !options.route.tls) {
        options.sources.empty_key = origin;
    }
    return {};
}

bool is_set_but_empty(const std::string& variable) {
    const char* const value = std::getenv(variable.c_str());
    return value != nullptr && trimmed(value).empty();
}

// Whether the environment variable names a regular file without content. A pipe is not read,
// because it gives its content only once.
bool names_empty_file(const char* variable) {
    const char* const value = std::getenv(variable);
    const std::string path(trimmed(value == nullptr ? "" : value));
    // Ignored here; the registration with Consul reports an unreadable file.
    std::error_code error;
    if (!std::filesystem::is_regular_file(path, error)) return false;
    auto text = read_text_file(path);
    if (text) blank_comments(*text);
    return text && trimmed(*text).empty();
}

void note_empty_consul_variables(Options& options) {
    if (!options.serf.consul.needs_api()) return;
    if (names_empty_file("CONSUL_HTTP_TOKEN_FILE"))
        options.sources.warnings.emplace_back(
            "the file in CONSUL_HTTP_TOKEN_FILE is empty, so it gives no token");
    for (const std::string variable :
         {"CONSUL_HTTP_TOKEN", "CONSUL_HTTP_TOKEN_FILE", "CONSUL_HTTP_AUTH", "CONSUL_HTTP_SSL",
          "CONSUL_CACERT", "CONSUL_CAPATH", "CONSUL_CLIENT_CERT", "CONSUL_CLIENT_KEY"}) {
        if (is_set_but_empty(variable)) options.sources.warnings.push_back(variable + " is empty");
    }
}

// Warns about a setting of Serf that has no effect here. It is an error only if mDNS (`discover`)
// is the agent's only way to find its cluster.
Result<void> note_unsupported(const ConfigEntry& entry, Options& options) {
    const std::string& name = entry.values.front();
    for (const SerfSetting& setting : serf_settings()) {
        if (setting.key != name && setting.flag != name) continue;
        if (!setting.option.empty()) return note_empty_value(setting.option, entry.origin, options);
        const std::string advice(setting.text);
        if (name == "discover" && options.config.seeds.empty() && options.serf.snapshot.empty())
            return Error{Errc::invalid_argument, entry.origin + " cannot be used: " + advice};
        options.sources.warnings.push_back(entry.origin + " is ignored: " + advice);
    }
    return {};
}

}  // namespace

Result<void> note_ignored_settings(const ConfigEntries& unsupported, Options& options) {
    for (const ConfigEntry& entry : unsupported) {
        if (auto noted = note_unsupported(entry, options); !noted) return noted;
    }
    if (is_set_but_empty("SERF_RPC_AUTH") && options.serf.has_open_rpc())
        return Error{Errc::invalid_argument,
                     "SERF_RPC_AUTH is empty; set it to the RPC's key, or unset it for an RPC without a key"};
    note_empty_consul_variables(options);
    if (!is_set_but_empty("MEMBERLIST_ENCRYPT")) return {};
    return note_empty_value("--encrypt", "MEMBERLIST_ENCRYPT", options);
}

}  // namespace memberlist::agent
