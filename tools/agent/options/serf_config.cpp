#include "agent/options/serf_config.hpp"

#include <CLI/CLI.hpp>

#include "agent/options/flag_values.hpp"
#include "agent/options/option_sources.hpp"
#include "base/go_duration.hpp"
#include "probe/endpoints.hpp"
#include "text/text_codec.hpp"

namespace memberlist::agent {

namespace {

using SerfKind = SerfSetting::Kind;

constexpr std::string_view no_mdns = "this agent has no mDNS; name some members with retry_join or --join";
constexpr std::string_view no_syslog =
    "the log goes to standard error, from where systemd or logger can take it";
constexpr std::string_view no_statsd = "use --http, which serves /metrics for Prometheus";
constexpr std::string_view own_retries = "this agent retries until it has joined, after pauses of 1 to 30 s";

constexpr SerfSetting serf_setting_rows[] = {
    {"node_name", "node", SerfKind::text, "--name"},
    {"role", "role", SerfKind::role, "--tag"},
    {"tags", "tag", SerfKind::tags, "--tag"},
    {"tags_file", "tags-file", SerfKind::text, "--tags-file"},
    {"bind", "bind", SerfKind::text, "--bind"},
    {"advertise", "advertise", SerfKind::text, "--advertise"},
    {"interface", "iface", SerfKind::text, "--iface"},
    {"encrypt_key", "encrypt", SerfKind::text, "--encrypt"},
    {"keyring_file", "keyring-file", SerfKind::text, "--keyring-file"},
    {"log_level", "log-level", SerfKind::text, "--log-level"},
    {"rpc_addr", "rpc-addr", SerfKind::text, "--rpc"},
    {"rpc_auth", "", SerfKind::text, "--rpc-auth"},
    {"protocol", "protocol", SerfKind::number, "--serf-protocol"},
    {"profile", "profile", SerfKind::text, "--profile"},
    {"start_join", "join", SerfKind::list, "--join"},
    {"retry_join", "retry-join", SerfKind::list, "--join"},
    {"replay_on_join", "replay", SerfKind::flag, "--replay", "true"},
    {"event_handlers", "event-handler", SerfKind::list, "--event-handler"},
    {"snapshot_path", "snapshot", SerfKind::text, "--snapshot"},
    {"rejoin_after_leave", "rejoin", SerfKind::flag, "--rejoin", "true"},
    {"leave_on_terminate", "", SerfKind::flag, "--leave-on-terminate", "true"},
    {"skip_leave_on_interrupt", "", SerfKind::flag, "--leave-on-interrupt", "false"},
    {"disable_name_resolution", "", SerfKind::flag, "--resolves-name-conflicts", "false"},
    {"user_event_size_limit", "", SerfKind::number, "--user-event-size"},
    {"query_size_limit", "", SerfKind::number, "--query-size"},
    {"query_response_size_limit", "", SerfKind::number, "--query-response-size"},
    {"reconnect_interval", "", SerfKind::duration, "--reconnect-interval"},
    {"reconnect_timeout", "", SerfKind::duration, "--reconnect-timeout"},
    {"tombstone_timeout", "", SerfKind::duration, "--tombstone-timeout"},
    {"broadcast_timeout", "broadcast-timeout", SerfKind::duration, "--broadcast-timeout"},
    {"", "disable-compression", SerfKind::flag, "--compression", "none"},
    {"", "config-file", SerfKind::list, "--config-file"},
    {"", "config-dir", SerfKind::list, "--config-dir"},

    {"discover", "discover", SerfKind::text, "", no_mdns},
    {"mdns", "", SerfKind::object, "", no_mdns},
    {"", "mdns-iface", SerfKind::text, "", no_mdns},
    {"", "mdns-disable-ipv4", SerfKind::flag, "", no_mdns},
    {"", "mdns-disable-ipv6", SerfKind::flag, "", no_mdns},
    {"enable_syslog", "syslog", SerfKind::flag, "", no_syslog},
    {"syslog_facility", "", SerfKind::text, "", no_syslog},
    {"statsd_addr", "", SerfKind::text, "", no_statsd},
    {"statsite_addr", "", SerfKind::text, "", no_statsd},
    {"retry_max_attempts", "retry-max", SerfKind::number, "", own_retries},
    {"retry_interval", "retry-interval", SerfKind::duration, "", own_retries},

    // Go's agent accepts these in a file, and then does not use them.
    {"disable_coordinates", "", SerfKind::flag, ""},
    {"enable_compression", "", SerfKind::flag, ""},
    {"validate_node_names", "", SerfKind::flag, ""},
    {"msgpackusenewtimeformat", "", SerfKind::flag, ""},
};

// Replaces each value of the option by what `change` returns for it.
void change_values(CLI::Option& option, const std::function<std::string(const std::string&)>& change) {
    const std::vector<std::string> values = option.results();
    option.clear();
    for (const std::string& value : values) option.add_result(change(value));
}

// In Go, ":7946" stands for all addresses.
std::string with_any_host(const std::string& address) {
    return address.starts_with(':') && address.rfind(':') == 0 ? "0.0.0.0" + address : address;
}

// Leaves malformed text to the option's parser. Go: config.go AddrParts.
std::string with_ip_address(const std::string& option, const std::string& address) {
    const auto parts = HostPort::parse(address);
    if (!parts || IpAddress::parse(parts->host)) return address;
    asio::io_context io;
    const auto resolved = tools::resolve(io, parts->host);
    if (!resolved) throw CLI::ValidationError(option, "the host name cannot be resolved");
    SocketAddress first = resolved->front();
    first.port = parts->port.value_or(0);
    return parts->port ? first.to_string() : first.ip.to_string();
}

}  // namespace

bool SerfSetting::is_unset_by(std::string_view value) const {
    if (kind == Kind::flag) return value == "false";
    if (kind == Kind::duration && parse_go_duration(value) == Duration::zero()) return true;
    if (kind == Kind::number && (value == "0" || (key == "protocol" && value.starts_with('-')))) return true;
    return value.empty();
}

bool SerfSetting::supplies_key() const {
    return option == "--encrypt" || option == "--keyring-file" || option == "--rpc-auth";
}

std::span<const SerfSetting> serf_settings() { return serf_setting_rows; }

void use_serf_defaults(CLI::App& app) {
    const std::pair<const char*, const char*> defaults[] = {{"--serf", "true"},
                                                            {"--rpc", "127.0.0.1:7373"},
                                                            {"--leave-on-terminate", "false"},
                                                            {"--seed-rejoin-interval", "0"}};
    for (const auto& [name, value] : defaults) {
        if (CLI::Option* const option = app.get_option(name); option->empty()) option->add_result(value);
    }
    change_values(*app.get_option("--rpc"), with_any_host);
    std::uint16_t port = 0;
    change_values(*app.get_option("--bind"), [&](const std::string& text) {
        std::string address = with_ip_address("--bind", with_any_host(text));
        if (const auto parts = HostPort::parse(address)) port = parts->port.value_or(0);
        return address;
    });
    // Without a port, Go advertises Serf's usual one, and looks for seeds at the bound one.
    change_values(*app.get_option("--advertise"), [&](const std::string& text) {
        if (text.starts_with("interface:") || text.starts_with("cidr:")) return text;
        const std::string address = with_ip_address("--advertise", text);
        const auto parts = HostPort::parse(address);
        const bool lacks_port = port != 0 && parts && !parts->port;
        return lacks_port ? parse_seed(address).value_or(address) : address;
    });
    if (port == 0) return;
    change_values(*app.get_option("--join"), [&](const std::string& list) {
        std::string complete;
        for (const std::string& seed : tools::split_seeds(list, requires_node_names(app)))
            complete += (complete.empty() ? "" : ",") + parse_seed(seed, port).value_or(seed);
        return complete;
    });
}

}  // namespace memberlist::agent
