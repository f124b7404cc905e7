#include "agent/options/http_options.hpp"

#include <algorithm>
#include <cctype>

#include "agent/options/metrics_prefix.hpp"
#include "agent/options/setting.hpp"
#include "common/saved_text.hpp"
#include "common/small_file.hpp"
#include "common/text_codec.hpp"

namespace memberlist::agent {

namespace {

constexpr std::size_t token_bytes_min = 16;
constexpr std::size_t token_bytes_max = 1024;
constexpr std::size_t host_bytes_max = 253;  // of a name in DNS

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

Result<int> parse_http_clients(const std::string& text) {
    const auto count = tools::parse_number<unsigned>(text);
    if (count && *count >= 8 && *count <= 4'096) return static_cast<int>(*count);
    return Error{Errc::invalid_argument, "must be a number from 8 to 4096" + tools::but_not(text)};
}

}  // namespace

// The characters are those of a Bearer token (RFC 6750).
Result<std::string> read_http_token(const std::string& path) {
    auto text = tools::read_text_file(path);
    if (!text) return text;
    tools::blank_comments(*text);
    text = tools::only_line(*text);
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

void add_http(Settings& settings) {
    add_setting(
        settings, "--http", "HOST:PORT", parse_http_address,
        [](Options& to, const std::string& address) { to.http.address = address; },
        "Serve members, events, metrics and the agent's commands over HTTP on this address. Anyone who can "
        "connect can read everything except the keys. On a loopback address, every user of this host can "
        "also run commands, unless you set --http-token-file. On other addresses, commands require that "
        "option");
    const auto read = [&settings](const std::string& path) {
        auto token = read_http_token(path);
        if (token) settings.changes.emplace_back([path](Options& to) { to.http.token_file = path; });
        return token;
    };
    add_setting(
        settings, "--http-token-file", "FILE", read,
        [](Options& to, const std::string& token) { to.http.token = token; },
        "With --http: run commands only for clients that send the token in this file, as 'Authorization: "
        "Bearer TOKEN'");
    add_list_setting(
        settings, "--http-host", "NAME", parse_host_name,
        [](Options& to, const std::string& name) { to.http.hosts.push_back(name); },
        "With --http: also answer requests to this host name. IP addresses and localhost always work; "
        "other names are refused, because any web site could point its own name at this address");
    add_setting(
        settings, "--http-clients", "NUMBER", parse_http_clients,
        [](Options& to, int count) { to.http.clients_max = count; },
        "With --http: number of clients to serve at a time, 8 to 4096 (default 128). Half of them may follow "
        "events or the log")
        ->needs("--http");
    add_setting(
        settings, "--metrics-prefix", "PREFIX", parse_metrics_prefix,
        [](Options& to, const std::string& prefix) { to.http.metrics_prefix = prefix; },
        "Begin the name of every metric with PREFIX and an underscore. With consul, the names are those in "
        "Consul's dashboards, such as consul_serf_member_join");
    settings.app.get_option("--http-token-file")->needs("--http");
    settings.app.get_option("--http-host")->needs("--http");
}

}  // namespace memberlist::agent
