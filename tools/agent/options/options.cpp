#include "agent/options/options.hpp"

#include <algorithm>

#include "agent/options/option_row.hpp"
#include "api/settings.hpp"
#include "memberlist/host_address.hpp"
#include "os/process.hpp"

namespace memberlist::agent {

namespace {

// Returns the first seed without a node name, or nullptr if names are not required.
const std::string* nameless_seed(const Config& config) {
    if (!config.require_node_names) return nullptr;
    const auto has_no_name = [](const std::string& seed) { return seed.find('/') == std::string::npos; };
    const auto seed = std::find_if(config.seeds.begin(), config.seeds.end(), has_no_name);
    return seed == config.seeds.end() ? nullptr : &*seed;
}

// Applies --iface: binds to that interface's address unless --bind names one (Go: command.go
// setupAgent).
Result<void> bind_to_interface(Options& options) {
    if (!options.interface_name) return {};
    const auto ip = host_address("interface:" + *options.interface_name);
    if (!ip)
        return Error{Errc::invalid_argument,
                     options.sources.origin_of("--iface") + ": " + ip.error().message()};
    if (options.config.bind_host == "0.0.0.0") options.config.bind_host = ip->to_string();
    return {};
}

// Checks --own-cluster and applies its preset, Config::own_cluster(). Options that the user has
// given take precedence over the preset.
Result<void> complete_own_cluster(Options& options) {
    Config& config = options.config;
    if ((options.is_own_cluster || config.has_own_key) &&
        (config.keyring == nullptr || config.keyring->empty()))
        return Error{Errc::invalid_argument,
                     "--own-cluster and --has-own-key require a key, such as that of --keys-file"};
    if (!options.is_own_cluster) return {};
    if (config.label.empty())
        return Error{Errc::invalid_argument,
                     "--own-cluster requires --label; without one, use --has-own-key true"};
    const Config preset = Config::own_cluster(config.label, {}, config);
    for (const Setting<Config>& row : settings::of_node) {
        if (!options.is_given(row.name)) row.set(config, row.get(preset));
    }
    return {};
}

}  // namespace

Result<void> complete_options(Options& options) {
    if (!options.is_given("name")) options.config.name = os::host_name();
    if (!options.is_given("bind_host")) options.config.bind_port = gossip_port(options.serf.consul.is_on);
    if (const std::string* seed = nameless_seed(options.config))
        return Error{Errc::invalid_argument, options.sources.origin_of("--join", *seed) +
                                                 ": --require-node-names requires NAME/HOST"};
    if (auto checked = complete_serf(options); !checked) return checked;
    if (auto checked = complete_transport(options); !checked) return checked;
    if (auto checked = bind_to_interface(options); !checked) return checked;
    return complete_own_cluster(options);
}

}  // namespace memberlist::agent
