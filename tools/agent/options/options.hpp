// Options holds the parsed options of memberlist-agent. They are checked before the agent opens
// anything.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/options/flag_values.hpp"
#include "agent/options/given_options.hpp"
#include "agent/options/http_options.hpp"
#include "agent/options/meta_file.hpp"
#include "agent/options/serf_options.hpp"
#include "agent/system/stop_request.hpp"
#include "cli/route_options.hpp"
#include "memberlist/table.hpp"
#include "memberlist/text.hpp"

namespace memberlist::agent {

// The group of the options that --help shows.
inline constexpr const char* common_group = "Common options";

// How the addresses in --bind and --join are read, which depends on other options.
struct AddressRules {
    std::uint16_t port = 0;  ///< The default for an address without a port.
    bool requires_names = false;
};

struct Options {
    Config config;
    AddressRules addresses;
    std::optional<std::string> interface_name;
    std::string meta;
    OutputFormat event_format = OutputFormat::text;
    OutputFormat log_format = OutputFormat::text;
    /// The path of the control socket. An empty path disables the socket; nullopt selects the
    /// default path.
    std::optional<std::string> control;
    HttpOptions http;
    tools::RouteOptions route_options;
    transports::TransportLimits transport_limits;
    /// The transport that `route_options` describe, with its TLS files loaded.
    tools::Route route;
    std::size_t payload_bytes = payload_bytes_shown;  ///< Bytes of a payload that an event shows.
    bool shows_user_messages = true;
    /// The value of --relay. If absent, the agent relays only in an Alertmanager cluster.
    std::optional<bool> relays;
    std::optional<Duration> send_every;
    std::optional<Duration> topics_every;
    std::string meta_file;     ///< Source of `meta`; empty: `meta` comes from the command line.
    std::string keys_file;     ///< Source of the keyring; empty: the key comes from the command
                               ///< line.
    std::string on_streams;    ///< Payload of messages on streams; empty: a text that names the
                               ///< sender.
    std::string refuse_merge;  ///< Reason for refusing every join; empty: joins are accepted.
    std::uint32_t broadcasts = 0;
    std::optional<Duration> stats_every;
    bool is_own_cluster = false;
    bool allows_plaintext = false;
    MetaForm meta_form = MetaForm::text;  ///< How `meta_file` is read.
    bool leaves_on_terminate = true;
    bool leaves_on_interrupt = true;
    std::vector<std::string> tables;
    TableLimits table_limits;
    SerfOptions serf;
    ConfigSources sources;
    /// Maps the flag_of() of each field that the user has set to the origin of its value. For
    /// example, "--metadata" maps to the origin of "--meta", or to that of "--meta-file" with its
    /// path.
    std::map<std::string, std::string> given;

    bool is_given(std::string_view field) const { return given.contains(flag_of(field)); }

    // Returns the option that sets `field` of the library's configurations, for an error about it.
    std::string option_behind(std::string_view field) const {
        return is_given(field) ? given.at(flag_of(field)) : flag_of(field);
    }

    bool leaves_after(StopCause cause) const {
        if (cause == StopCause::command) return true;
        return cause == StopCause::terminate ? leaves_on_terminate : leaves_on_interrupt;
    }
};

// Fills in what follows from the options that were given, and checks what concerns several of them.
// Error: `invalid_argument`.
Result<void> complete_options(Options& options);

}  // namespace memberlist::agent
