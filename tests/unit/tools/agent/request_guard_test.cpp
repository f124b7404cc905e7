#include "agent/http/request_guard.hpp"

#include "memberlist/encoding.hpp"
#include "support/catch.hpp"

namespace memberlist::agent {

namespace {

constexpr std::string_view own_host = "10.0.0.5:8080";

struct RequestFields {
    bool is_command = false;
    std::string_view path = {};
    std::string_view host = {};
    std::string_view origin = {};
    std::string_view authorization = {};
    std::string_view fetch_site = {};
    std::string_view fetch_destination = {};
};

int status_of(const AccessRules& rules, const RequestFields& request) {
    const auto refusal =
        check_request(rules,
                      {.client = IpAddress::parse("127.0.0.1").value(),
                       .method = request.is_command ? "POST" : "GET",
                       .authority = std::string(request.host),
                       .path = std::string(request.path),
                       .fields = {{"Origin", std::string(request.origin)},
                                  {"Authorization", std::string(request.authorization)},
                                  {"Sec-Fetch-Site", std::string(request.fetch_site)},
                                  {"Sec-Fetch-Dest", std::string(request.fetch_destination)}}},
                      Readers::this_host);
    return refusal ? refusal->status : 200;
}

}  // namespace

TEST_CASE("a request must name the host by an address, as localhost or by a known name", "[tools]") {
    const AccessRules rules{.hosts = {"agent.example"}};
    const auto status = [&](std::string_view host) { return status_of(rules, {.host = host}); };
    for (const char* const host : {"127.0.0.1", "10.0.0.5:8080", "[::1]", "[fe80::1]:8080", "localhost",
                                   "LocalHost:8080", "agent.example", "AGENT.example:8080"}) {
        INFO(host);
        CHECK(status(host) == 200);
    }
    for (const char* const host : {"", "evil.example", "localhost.evil.example", "127.0.0.1.evil.example",
                                   "agent.example.evil", "evil.example:127", "localhost:x", "[::1"}) {
        INFO(host);
        CHECK(status(host) == 403);
    }
}

TEST_CASE("pages of other sites may not send requests", "[tools]") {
    const auto status = [](std::string_view origin) {
        return status_of(
            {.token = "t"},
            {.is_command = true, .host = own_host, .origin = origin, .authorization = "Bearer t"});
    };
    CHECK(status("") == 200);
    CHECK(status("http://10.0.0.5:8080") == 200);
    CHECK(status("https://10.0.0.5:8080") == 200);  // through a proxy
    CHECK(status("http://10.0.0.5") == 403);
    CHECK(status("http://evil.example") == 403);
    CHECK(status("null") == 403);
}

TEST_CASE("pages of other sites may link to the status page, but not load anything else", "[tools]") {
    const auto status = [](std::string_view site, std::string_view destination, std::string_view path = "/") {
        return status_of(
            {}, {.path = path, .host = own_host, .fetch_site = site, .fetch_destination = destination});
    };
    CHECK(status("", "") == 200);  // no browser
    CHECK(status("none", "document") == 200);
    CHECK(status("same-origin", "empty") == 200);
    CHECK(status("cross-site", "document") == 200);
    CHECK(status("cross-site", "document", "/v1/compare") == 403);
    CHECK(status("same-site", "document", "/v1/keys") == 403);
    CHECK(status("none", "document", "/v1/members") == 200);  // typed by the user
    CHECK(status("cross-site", "image") == 403);
    CHECK(status("cross-site", "iframe") == 403);
    CHECK(status("same-site", "script") == 403);  // another port of this host
}

TEST_CASE("a command needs exactly the token, as a bearer token", "[tools]") {
    const auto status = [](const AccessRules& rules, std::string_view authorization) {
        return status_of(rules, {.is_command = true, .host = own_host, .authorization = authorization});
    };
    CHECK(status({}, "") == 403);
    CHECK(status({}, "Bearer ") == 403);
    const AccessRules rules{.token = "0123456789abcdef"};
    CHECK(status(rules, "Bearer 0123456789abcdef") == 200);
    CHECK(status(rules, "bearer 0123456789abcdef") == 200);
    for (const char* const other : {"", "Bearer", "Bearer ", "0123456789abcdef", "Bearer 0123456789abcdeF",
                                    "Bearer 0123456789abcdef0", "Basic 0123456789abcdef"}) {
        INFO(other);
        CHECK(status(rules, other) == 401);
    }
}

TEST_CASE("the token counts as the password of any user, but not as the user's name", "[tools]") {
    const auto status = [](std::string_view login) {
        return status_of({.token = "token"},
                         {.host = own_host, .authorization = "Basic " + to_base64(as_bytes(login))});
    };
    CHECK(status(":token") == 200);
    CHECK(status("anybody:token") == 200);
    for (const char* const login : {"", ":", "token", "token:", "a:b:token", "a:token "}) {
        INFO(login);
        CHECK(status(login) == 401);
    }
}

}  // namespace memberlist::agent
