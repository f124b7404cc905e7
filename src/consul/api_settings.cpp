#include "consul/api_settings.hpp"

#include <algorithm>
#include <cstdlib>

#include "base/plain_text.hpp"
#include "files/saved_text.hpp"
#include "files/small_file.hpp"
#include "memberlist/encoding.hpp"
#include "transports/tls_contexts.hpp"

namespace memberlist::consul {

namespace {

bool is_visible_ascii(std::string_view text) {
    return text.size() <= 4'096 && std::ranges::all_of(text, [](char c) { return c > ' ' && c < 0x7f; });
}

}  // namespace

Result<ApiSettings> ApiSettings::create(serf::ConsulApi api) {
    ApiSettings settings;
    settings.api_ = std::move(api);
    if (auto read = settings.read_address(); !read) return read.error();
    if (auto read = settings.read_token(true); !read) return read.error();
    if (settings.api_.basic_auth.size() > 4'096)
        return Error{Errc::invalid_argument, "CONSUL_HTTP_AUTH must have at most 4096 bytes"};
    // Like Consul, we drop a port from the TLS server name (api/api.go SetupTLSConfig).
    std::string& name = settings.api_.tls.server_name;
    if (const auto split = HostPort::parse(name); split && split->port) name = split->host;
    if (name.empty()) name = settings.host_;
    if (auto tls = settings.tls_for(name); !tls) return tls.error();
    return settings;
}

// The error does not repeat the address, which may contain a password.
Result<void> ApiSettings::read_address() {
    std::string_view rest = api_.address;
    uses_tls_ = rest.starts_with("https://");
    if (uses_tls_ || rest.starts_with("http://")) rest.remove_prefix(rest.find('/') + 2);
    while (rest.ends_with('/')) rest.remove_suffix(1);
    authority_ = rest.substr(0, rest.find('/'));
    path_prefix_ = rest.substr(authority_.size());
    // An address with only a port means localhost, as in Go.
    if (authority_.rfind(':') == 0) authority_.insert(0, "localhost");
    const auto server = HostPort::parse(authority_);
    if (!server || server->host.empty() || server->port == 0 || !is_visible_ascii(rest) ||
        rest.find_first_of("@?#") != rest.npos || path_prefix_.starts_with("//"))
        return Error{
            Errc::invalid_argument,
            "Consul's address (CONSUL_HTTP_ADDR) must be HOST:PORT, http://HOST:PORT or https://HOST:PORT"};
    host_ = server->host;
    port_ = server->port.value_or(uses_tls_ ? 443 : 80);
    return {};
}

// As in Consul, an empty token file leaves the token as it is (api/api.go NewClient).
Result<void> ApiSettings::read_token(bool is_first) {
    if (is_first) token_ = api_.token;
    if (!api_.token_file.empty()) {
        auto token = read_text_file(api_.token_file, is_first ? Pipes::read : Pipes::refuse);
        if (token) {
            blank_comments(*token);
            token = trimmed(*token).empty() ? token_ : only_line(*token);
        }
        if (token) token_ = std::move(*token);
        if (!token && is_first)
            return Error{Errc::invalid_argument, "CONSUL_HTTP_TOKEN_FILE: " + token.error().message()};
    }
    if (is_visible_ascii(token_)) return {};
    return Error{Errc::invalid_argument, "Consul's token must be one word of at most 4096 ASCII characters"};
}

FailoverRules ApiSettings::rules(std::string datacenter) const {
    const Channel tls =
        api_.verifies_server && api_.tls.verifies_names ? Channel::verified_tls : Channel::unverified_tls;
    return {.mode = api_.failover,
            .channel = uses_tls_ ? tls : Channel::plain,
            .has_token = !token_.empty(),
            .has_password = !api_.basic_auth.empty(),
            .tls_name = api_.tls.server_name,
            .datacenter = std::move(datacenter),
            .port = port_};
}

std::string ApiSettings::encode(const HttpRequest& request) const {
    HttpFields fields{
        {"Host", authority_}, {"Content-Type", "application/json"}, {"Accept-Encoding", "gzip"}};
    if (!token_.empty()) fields["X-Consul-Token"] = token_;
    if (std::string login = api_.basic_auth; !login.empty()) {
        if (login.find(':') == login.npos) login += ':';  // a user without a password
        fields["Authorization"] = "Basic " + to_base64(as_bytes(login));
    }
    return encode_request(request.body.empty() ? "GET" : "PUT", path_prefix_ + request.target, fields,
                          request.body);
}

Result<std::shared_ptr<transports::Tls>> ApiSettings::tls_for(const std::string& name) {
    if (!uses_tls_) return std::shared_ptr<transports::Tls>();
    auto& tls = tls_[name];
    if (tls != nullptr) {
        tls->renew(std::chrono::system_clock::now());
    } else {
        transports::TlsOptions options = api_.tls;
        options.server_name = name;
        auto made = transports::TlsContexts::for_web(std::move(options), api_.verifies_server);
        if (!made) return made.error();
        tls = std::move(*made);
    }
    return std::shared_ptr<transports::Tls>(tls);
}

}  // namespace memberlist::consul

namespace memberlist::serf {

// Consul: api/api.go defaultConfig.
ConsulApi ConsulApi::from_environment() {
    const auto variable = [](const std::string& name, std::string_view otherwise = {}) {
        const char* const value = std::getenv(("CONSUL_" + name).c_str());
        return std::string(value == nullptr || *value == '\0' ? otherwise : trimmed(value));
    };
    // Consul takes all that Go's ParseBool rejects for "false". We take only words that say so,
    // because a "yes" must not turn off TLS or its checks.
    const auto is_off = [](const std::string& value) {
        const std::string text = in_lower_case(value);
        return text == "0" || text == "f" || text == "false" || text == "n" || text == "no" || text == "off";
    };
    ConsulApi api;
    api.address = variable("HTTP_ADDR", api.address);
    if (!is_off(variable("HTTP_SSL", "0")) && !api.address.starts_with("https://"))
        api.address = "https://" + api.address.substr(api.address.starts_with("http://") ? 7 : 0);
    api.token = variable("HTTP_TOKEN");
    api.token_file = variable("HTTP_TOKEN_FILE");
    api.basic_auth = variable("HTTP_AUTH");
    api.tls = {variable("CLIENT_CERT"), variable("CLIENT_KEY"), variable("CACERT", variable("CAPATH")),
               variable("TLS_SERVER_NAME")};
    api.verifies_server = !is_off(variable("HTTP_SSL_VERIFY"));
    return api;
}

}  // namespace memberlist::serf
