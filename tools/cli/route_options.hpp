// The options that say how the nodes of a cluster are reached: --transport and those for TLS. The
// agent, doctor and the debug tools all take them from here.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "transports/route.hpp"

namespace CLI {  // NOLINT(readability-identifier-naming)
class App;
}

namespace memberlist::tools {

using transports::Route;

struct RouteOptions {
    std::optional<transports::Framing> framing;  ///< Absent: udp.
    transports::TlsOptions tls;

    // Reads the TLS files and returns the route. `listens` says that nodes will dial us. An error
    // names the options that are wrong or missing.
    Result<Route> open(bool listens) const;
};

struct TlsOption {
    const char* name;
    const char* value;
    std::string transports::TlsOptions::*field;
    const char* help;

    bool names_file() const { return value == std::string_view("FILE"); }
    // Returns what is wrong with `text`, or nothing. An empty file name is refused, so that an
    // unset shell variable cannot silently turn TLS off.
    std::string check(const std::string& text) const {
        return names_file() && text.empty() ? "must not be empty" : "";
    }
};

inline constexpr const char* transport_help =
    "How nodes reach each other: udp, dskit or alertmanager-tls. Mimir, Loki and Tempo use dskit, with or "
    "without TLS. Alertmanager with TLS has the default port 9094";
inline constexpr std::array<TlsOption, 6> tls_options{{
    {"--tls-cert", "FILE", &transports::TlsOptions::certificate_file, "Our TLS certificate, in PEM format"},
    {"--tls-key", "FILE", &transports::TlsOptions::key_file, "Its private key"},
    {"--tls-ca", "FILE", &transports::TlsOptions::ca_file,
     "The authorities that sign the members' certificates"},
    {"--tls-server-name", "NAME", &transports::TlsOptions::server_name,
     "Name in the members' certificates. By default, each must have its member's IP address"},
    {"--tls-client-cert", "FILE", &transports::TlsOptions::client_certificate_file,
     "Another certificate for the connections that we dial"},
    {"--tls-client-key", "FILE", &transports::TlsOptions::client_key_file,
     "The private key of --tls-client-cert"},
}};
inline constexpr const char* verify_names_help =
    "Check the name in a dialed member's certificate. With false, any certificate of --tls-ca will do";
inline constexpr const char* verify_clients_help =
    "Require a certificate of those who dial us. dskit does not, so its nodes may have none for that";

Result<std::optional<transports::Framing>> parse_transport(const std::string& text);
std::string_view transport_name(std::optional<transports::Framing> framing);
std::uint16_t default_port(std::optional<transports::Framing> framing);

void add_route_options(CLI::App& app, RouteOptions& options);

}  // namespace memberlist::tools
