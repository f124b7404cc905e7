#include "agent/http/request_guard.hpp"

#include <algorithm>

#include "agent/system/secret.hpp"
#include "memberlist/address.hpp"
#include "memberlist/encoding.hpp"

namespace memberlist::agent {

namespace {

// Whether the request's host is an IP address or one of this agent's names. This prevents DNS
// rebinding: a foreign page whose name resolves to our address sends that name as the host.
bool is_own_host(const AccessRules& rules, std::string_view host) {
    const auto parts = HostPort::parse(host);
    if (!parts) return false;
    const auto is_it = [&](const std::string& name) { return equals_ignoring_case(name, parts->host); };
    return IpAddress::parse(parts->host) || is_it("localhost") ||
           std::any_of(rules.hosts.begin(), rules.hosts.end(), is_it);
}

// Whether the header Origin is absent or names this agent. Browsers send no origin when they load
// our status page, and our own origin when that page sends a command. "https" is allowed because a
// proxy may have received the request over TLS.
bool is_own_origin(const HttpRequest& request) {
    const std::string_view origin = request.field("Origin");
    if (origin.empty()) return true;
    const auto host = request.host();
    return host && (equals_ignoring_case(origin, "http://" + std::string(*host)) ||
                    equals_ignoring_case(origin, "https://" + std::string(*host)));
}

// Pages of other sites can load images and scripts from us without an origin. Browsers mark such
// requests only on loopback or over TLS. We allow links to the status page only, because other
// paths make the agent do work or query other members.
bool is_from_other_site(const HttpRequest& request) {
    const std::string_view site = request.field("Sec-Fetch-Site");
    const bool opens_page = request.field("Sec-Fetch-Dest") == "document" && request.path == "/";
    return (site == "cross-site" || site == "same-site") && !opens_page;
}

// Returns what follows `scheme` in the header Authorization; empty if it has another scheme.
std::string_view credentials(const HttpRequest& request, std::string_view scheme) {
    const std::string_view field = request.only_field("Authorization");
    return equals_ignoring_case(field.substr(0, scheme.size()), scheme) ? field.substr(scheme.size()) : "";
}

// Returns the password that a browser has asked its user for, whatever the user's name (RFC 7617).
std::string password_of(const HttpRequest& request) {
    const Bytes login = parse_base64(credentials(request, "Basic ")).value_or(Bytes());
    const std::size_t colon = as_text(login).find(':');
    return std::string(colon == std::string_view::npos ? "" : as_text(login).substr(colon + 1));
}

std::optional<Refusal> check_token(const std::string& token, const HttpRequest& request) {
    if (is_secret(credentials(request, "Bearer "), token)) return std::nullopt;
    // A browser remembers the password, and adds it to requests that other sites cause.
    if (request.only_looks() && is_secret(password_of(request), token)) return std::nullopt;
    return Refusal{401, std::string("this needs the token from the file in --http-token-file, in the header "
                                    "'Authorization: Bearer TOKEN'") +
                            (request.only_looks() ? " or as a password" : "")};
}

// Other loopback addresses do not count: sidecars pass on other hosts' requests from 127.0.0.6.
bool is_from_this_host(const HttpRequest& request) {
    return request.client == IpAddress::parse("127.0.0.1").value() ||
           request.client == IpAddress::parse("::1").value();
}

std::optional<Refusal> check_permission(const AccessRules& rules, const HttpRequest& request,
                                        Readers open_to) {
    if (!request.only_looks()) open_to = Readers::nobody;
    if (open_to == Readers::everybody) return std::nullopt;
    if (!rules.token.empty()) return check_token(rules.token, request);
    if (open_to == Readers::nobody)
        return Refusal{403, "this needs the control socket, or an agent with --http-token-file"};
    if (is_from_this_host(request)) return std::nullopt;
    return Refusal{403,
                   "only clients at 127.0.0.1 or ::1 may read this; for others, start the agent with "
                   "--http-token-file"};
}

}  // namespace

std::optional<Refusal> check_request(const AccessRules& rules, const HttpRequest& request, Readers open_to) {
    const auto host = request.host();
    // Browsers always name the host. Health checks in HTTP/1.0, such as HAProxy's, do not.
    if (!host && !request.is_http_1_0) return Refusal{400, "HTTP/1.1 requires the header Host"};
    if (host && !is_own_host(rules, *host))
        return Refusal{403, "'" + std::string(*host) +
                                "' is not a known name of this agent; use its IP address, or start it with "
                                "--http-host NAME"};
    if (!is_own_origin(request))
        return Refusal{403,
                       "requests from pages of '" + std::string(request.field("Origin")) + "' are refused"};
    if (is_from_other_site(request)) return Refusal{403, "requests from pages of other sites are refused"};
    return check_permission(rules, request, open_to);
}

}  // namespace memberlist::agent
