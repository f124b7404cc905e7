// HttpRequest: a request to the agent, as http_reader.hpp reads it and routes.hpp answers it.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace memberlist::agent {

struct HttpField {
    std::string name;
    std::string value;
};

struct Refusal {
    int status = 0;  ///< Of HTTP.
    std::string reason;
};

struct HttpRequest {
    std::optional<Refusal> fault = {};  ///< If set, the request is unreadable; the rest is empty.
    std::string method = {};
    bool is_http_1_0 = false;
    std::optional<std::string> authority = {};  ///< Of a target such as http://host/metrics.
    std::string path = {};                      ///< Decoded, and without the query string.
    std::vector<HttpField> parameters = {};     ///< Of the query string, decoded.
    std::vector<HttpField> fields = {};
    std::string body = {};

    // Sets the authority, the path and the parameters to those of a target such as
    // /v1/members?name=a%2Fb.
    void decode_target(std::string_view target);

    // The host that the request is for: the authority, or else the field Host (RFC 9112, 3.2.2).
    // Empty if that field is given twice. nullopt: the request names none.
    std::optional<std::string_view> host() const;
    // Whether the method is one that changes nothing: GET, HEAD or OPTIONS.
    bool only_looks() const { return method == "GET" || method == "HEAD" || method == "OPTIONS"; }

    // The first value of the field or the parameter with this name; empty if there is none.
    std::string_view field(std::string_view name) const;
    std::string_view parameter(std::string_view name) const;
    // Like field(), but empty if the field is given twice: the client and we might not mean the
    // same one.
    std::string_view only_field(std::string_view name) const;
};

// For the names of hosts and fields, which may be written in any case.
bool equals_ignoring_case(std::string_view a, std::string_view b);

// Escapes everything that has a meaning in a URL.
std::string percent_encoded(std::string_view text);

}  // namespace memberlist::agent
