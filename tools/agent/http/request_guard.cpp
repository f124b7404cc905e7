#include "agent/http/request_guard.hpp"

#include <algorithm>

#include "agent/commands/command_table.hpp"
#include "agent/system/secret.hpp"
#include "memberlist/address.hpp"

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

bool has_token(const AccessRules& rules, std::string_view authorization) {
    constexpr std::string_view scheme = "Bearer ";
    if (!equals_ignoring_case(authorization.substr(0, scheme.size()), scheme)) return false;
    return is_secret(authorization.substr(scheme.size()), rules.token);
}

}  // namespace

std::optional<Refusal> check_request(const AccessRules& rules, const HttpRequest& request) {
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
    if (request.only_looks() && !is_private_path(request.path)) return std::nullopt;
    if (rules.token.empty()) {
        if (rules.is_loopback) return std::nullopt;
        return Refusal{403,
                       "other hosts can reach this address, so it accepts commands only if the agent has "
                       "--http-token-file"};
    }
    if (has_token(rules, request.only_field("Authorization"))) return std::nullopt;
    return Refusal{401,
                   "commands need the header 'Authorization: Bearer TOKEN', with the token from the file "
                   "in --http-token-file"};
}

}  // namespace memberlist::agent
