// --transport and the options for TLS.
#include "agent/options/option_row.hpp"
#include "api/settings.hpp"
#include "text/text_codec.hpp"

namespace memberlist::agent {

OptionRows transport_options() {
    const auto choose = [](Options& to, std::optional<transports::Framing> framing) {
        to.route_options.framing = framing;
    };
    OptionRows rows{
        {"Transport", "--transport", takes("NAME", tools::parse_transport, choose),
         tools::transport_help +
             std::string(
                 ". Both bring their cluster's timing, --relay true, --topics false and --user-messages "
                 "false, and do not work with --serf. Renewed files for TLS are used within five seconds")}};
    rows.front().value.usual = "udp";
    for (const tools::TlsOption& option : tools::tls_options) {
        const auto read = [&option](Options& to, const std::string& text) -> Result<void> {
            if (auto why = option.check(text); !why.empty())
                return Error{Errc::invalid_argument, std::move(why)};
            to.route_options.tls.*option.field = text;
            return {};
        };
        rows.push_back({"Transport", option.name, {option.value, read}, option.help});
    }
    using Tls = transports::TlsOptions;
    using Limits = transports::TransportLimits;
    constexpr SettingRange connections{1, 1'048'576};
    // clang-format off
    rows.insert(rows.end(), {
        {"Transport", "--tls-verify-clients", takes("BOOL", parse_bool, &Tls::verifies_clients), tools::verify_clients_help},
        {"Transport", "--tls-verify-names", takes("BOOL", parse_bool, &Tls::verifies_names), tools::verify_names_help},
        {"Transport", "--transport-connections", takes_number(&Limits::connections, connections),
         "Connections for packets, in each direction. With alertmanager-tls, keep it above the number of members"},
        {"Transport", "--transport-connections-per-source", takes_number(&Limits::connections_per_source, connections),
         "Such connections from one address. Behind a sidecar, all members have the same one"},
        {"Transport", "--transport-held-bytes", takes_number(&Limits::held_bytes, {65'536, UINT32_MAX}),
         "Bytes of incomplete incoming packets, and of those that wait to be sent"},
        {"Transport", "--transport-timeout", takes("DURATION", tools::parse_duration, &Limits::timeout),
         "Time limit for connecting, and for each packet"},
    });
    // clang-format on
    return rows;
}

Result<void> complete_transport(Options& options) {
    const std::optional<transports::Framing> framing = options.route_options.framing;
    if (framing && options.serf.is_on)
        return Error{Errc::invalid_argument, "--transport cannot be used together with --serf or --consul"};
    auto route = options.route_options.open(true);
    if (!route) return route.error();
    options.route = std::move(*route);
    if (!framing) return {};
    const Config preset =
        (*framing == transports::Framing::dskit ? transports::dskit_config : transports::alertmanager_config)(
            options.route.tls, options.transport_limits);
    const Config usual = Config::lan();
    Config& config = options.config;
    for (const Setting<Config>& row : settings::of_node) {
        if (!options.is_given(row.name) && row.get(config) == row.get(usual))
            row.set(config, row.get(preset));
    }
    if (!options.is_given("limits-packet_bytes") && config.limits.packet_bytes == usual.limits.packet_bytes)
        config.limits.packet_bytes = preset.limits.packet_bytes;
    if (!options.is_given("compression")) config.compression = preset.compression;
    if (!options.is_given("bind_host")) config.bind_port = preset.bind_port;
    if (!options.is_given("user-messages")) options.shows_user_messages = false;
    // In dskit's fork of memberlist, skipping the inbound label check means accepting any label.
    config.accept_any_label |= *framing == transports::Framing::dskit && config.skip_inbound_label_check;
    options.relays = options.relays.value_or(true);
    config.decompressor = preset.decompressor;
    config.transport = preset.transport;
    return {};
}

}  // namespace memberlist::agent
