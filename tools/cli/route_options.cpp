#include "cli/route_options.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>

#include "base/plain_text.hpp"
#include "text/text_codec.hpp"

namespace memberlist::tools {

using transports::Framing;

Result<Route> RouteOptions::open(bool listens) const {
    const auto refuse = [](const std::string& why) { return Error{Errc::invalid_argument, why}; };
    const auto* const given = std::ranges::find_if(
        tls_options, [&](const TlsOption& option) { return !(tls.*option.field).empty(); });
    if (given == tls_options.end() && framing != Framing::alertmanager) return Route{framing, nullptr};
    if (!framing) return refuse(std::string(given->name) + " needs --transport dskit or alertmanager-tls");
    if (tls.ca_file.empty())
        return refuse("TLS needs --tls-ca" + std::string(listens ? ", --tls-cert and --tls-key" : ""));
    if (tls.certificate_file.empty() != tls.key_file.empty())
        return refuse("--tls-cert and --tls-key need each other");
    if (tls.client_certificate_file.empty() != tls.client_key_file.empty())
        return refuse("--tls-client-cert and --tls-client-key need each other");
    if (listens && tls.key_file.empty())
        return refuse("TLS needs --tls-cert and --tls-key, because nodes answer by dialing us");
    auto loaded = transports::Tls::create(tls);
    if (!loaded) return loaded.error();
    return Route{framing, std::move(*loaded)};
}

Result<std::optional<Framing>> parse_transport(const std::string& text) {
    for (const auto framing :
         {std::optional<Framing>(), std::optional(Framing::dskit), std::optional(Framing::alertmanager)}) {
        if (in_lower_case(text) == transport_name(framing)) return framing;
    }
    return Error{Errc::invalid_argument, "must be udp, dskit or alertmanager-tls" + but_not(text)};
}

std::string_view transport_name(std::optional<Framing> framing) {
    if (!framing) return "udp";
    return *framing == Framing::dskit ? "dskit" : "alertmanager-tls";
}

std::uint16_t default_port(std::optional<Framing> framing) {
    return framing == Framing::alertmanager ? transports::alertmanager_port : Config().bind_port;
}

void add_route_options(CLI::App& app, RouteOptions& options) {
    const auto choose = [&options](const std::string& text) {
        const auto framing = parse_transport(text);
        if (!framing) throw CLI::ValidationError("--transport", framing.error().message());
        options.framing = *framing;
    };
    app.add_option_function<std::string>("--transport", choose,
                                         transport_help + std::string(" (default udp)"))
        ->type_name("NAME");
    for (const TlsOption& option : tls_options)
        app.add_option(option.name, options.tls.*option.field, option.help + std::string(" (default: none)"))
            ->type_name(option.value)
            ->check([&option](const std::string& text) { return option.check(text); });
    // CLI11 would take an empty value for false.
    const auto has_value = [](const std::string& text) -> std::string {
        return text.empty() ? "must be true or false" : "";
    };
    app.add_option("--tls-verify-clients", options.tls.verifies_clients,
                   verify_clients_help + std::string(" (default true)"))
        ->type_name("BOOL")
        ->check(has_value);
    app.add_option("--tls-verify-names", options.tls.verifies_names,
                   verify_names_help + std::string(" (default true)"))
        ->type_name("BOOL")
        ->check(has_value);
}

}  // namespace memberlist::tools
