// The options that name configuration files, and the extra options that Serf's configuration needs.
#include "agent/options/option_row.hpp"
#include "agent/options/serf_config.hpp"

namespace memberlist::agent {

namespace {

// Does nothing, because read_options() handles these options before the other rows are read.
Result<void> used_earlier(Options& /*to*/, const std::string& /*text*/) { return {}; }

Result<void> read_interface(Options& to, const std::string& name) {
    to.interface_name = name;
    return {};
}

}  // namespace

// clang-format off
OptionRows source_options() {
    const auto list_of = [](const char* name) { return OptionValue{.name = name, .read = used_earlier, .is_list = true}; };
    return {
        {common_group, "--config", list_of("FILE"),
         "Read options from this TOML file, or from Serf's JSON. An example: join = [\"10.0.0.5\", "
         "\"10.0.0.6\"]. Options on the command line replace those in a TOML file. JSON implies "
         "--serf-defaults. SIGHUP reloads tags, handlers and the log level", {.is_only_typed = true}},
        {"Serf", "--config-dir,--config-file", list_of("PATH"),
         "Read Serf's JSON from the *.json files of this folder. They are merged in the order of their "
         "names; the path of one file works, too. Implies --serf-defaults", {.is_only_typed = true}},
        {"", unsupported_option, list_of("NAME"), "", {.is_only_typed = true}},
        {"Serf", serf_defaults_option, {"", used_earlier},
         "Run with the defaults of 'serf agent', as 'memberlist-agent agent' does. This implies --serf, "
         "--seed-rejoin-interval 0, --rpc 127.0.0.1:7373 and --leave-on-terminate false; the tags, "
         "seeds and handlers of all files and the command line add up"},
        {"Addresses", "--iface", {"NAME", read_interface},
         "Listen on the address of this network interface, unless --bind has one"},
    };
}
// clang-format on

}  // namespace memberlist::agent
