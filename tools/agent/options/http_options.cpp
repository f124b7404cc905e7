#include "agent/options/http_options.hpp"

#include <algorithm>
#include <cctype>

#include "agent/options/metrics_prefix.hpp"
#include "agent/options/option_row.hpp"
#include "files/saved_text.hpp"
#include "files/small_file.hpp"

namespace memberlist::agent {

namespace {

constexpr std::size_t token_bytes_min = 16;
constexpr std::size_t token_bytes_max = 1024;
constexpr std::size_t host_bytes_max = 253;  // The longest name that DNS allows.

Result<std::string> parse_http_address(const std::string& text) {
    const auto parts = HostPort::parse(text);
    if (!parts) return parts.error();
    if (parts->host.empty() || !parts->port)
        return Error{Errc::invalid_argument, "'" + text + "' must be HOST:PORT, such as 127.0.0.1:8080"};
    return text;
}

Result<std::string> parse_host_name(const std::string& text) {
    const bool is_name = !text.empty() && text.size() <= host_bytes_max &&
                         std::all_of(text.begin(), text.end(), [](unsigned char c) {
                             return std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_';
                         });
    if (is_name) return text;
    return Error{Errc::invalid_argument, "'" + text + "' must be a host name without a port"};
}

}  // namespace

// Allows only the characters that RFC 6750 allows in a bearer token.
Result<std::string> read_http_token(const std::string& path) {
    auto text = read_text_file(path);
    if (!text) return text;
    blank_comments(*text);
    text = only_line(*text);
    if (!text) return text;
    const bool is_token = text->size() >= token_bytes_min && text->size() <= token_bytes_max &&
                          std::all_of(text->begin(), text->end(), [](unsigned char c) {
                              return std::isalnum(c) != 0 ||
                                     std::string_view("-._~+/=").find(char(c)) != std::string_view::npos;
                          });
    if (is_token) return text;
    return Error{Errc::invalid_argument,
                 "'" + path +
                     "' must have 16 to 1024 letters, digits or -._~+/= on one line; 'memberlist-agent "
                     "keygen' prints a suitable token"};
}

OptionRows http_options() {
    const auto add_host = [](Options& to, const std::string& name) { to.http.hosts.push_back(name); };
    // clang-format off
    return {
        {"HTTP", "--http", takes("HOST:PORT", parse_http_address, &HttpOptions::address),
         "Serve the status page, metrics and commands here. Anyone who can connect can read /healthz, "
         "/readyz, /metrics and /v1/stats. Without --http-token-file, clients at 127.0.0.1 or ::1 can also "
         "read what the status page shows, and nobody can run commands", {.is_common = true}},
        {"HTTP", "--http-token-file",
         takes_file(read_http_token, &HttpOptions::token, &HttpOptions::token_file),
         "Require the token in this file for everything except probes and metrics. Clients send it as "
         "'Authorization: Bearer TOKEN'. A browser can give it as a password, for reading only",
         {.needs = "--http"}},
        {"HTTP", "--http-host", takes_each("NAME", parse_host_name, add_host),
         "Also answer requests to this host name. IP addresses and localhost always work; other names are "
         "refused, because any web site could point its own name at this address", {.needs = "--http"}},
        {"HTTP", "--http-clients", takes_number(&HttpOptions::clients_max, {8, 4'096}),
         "Clients to serve at a time. Half of them may follow events, tables or the log", {.needs = "--http"}},
        {"Output", "--metrics-prefix", takes("PREFIX", parse_metrics_prefix, &HttpOptions::metrics_prefix),
         "Begin the name of every metric with PREFIX and an underscore. With consul, the names are those in "
         "Consul's dashboards, such as consul_serf_member_join"},
    };
    // clang-format on
}

}  // namespace memberlist::agent
