// The requests that web_server.hpp reads, and the responses with which routes.hpp answers them.
#pragma once

#include <functional>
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
    std::optional<Refusal> fault = {};  ///< If set, it is the answer; the rest may be empty.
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

struct HttpResponse {
    int status = 200;
    std::string type = {};  ///< For the field Content-Type.
    std::string body = {};
    std::string allowed = {};  ///< For the field Allow; empty: none.
    /// If set, the body is a stream of its results. Never blocks; an empty text means none for now.
    std::function<std::string()> next = {};
};

// The text before the body. A stream without chunks ends with the connection.
std::string head_of(const HttpResponse& response, bool has_chunks);
// The next part of a body in chunks. An empty one ends it.
std::string body_chunk(std::string_view text);

// For the names of hosts and fields, which may be written in any case.
bool equals_ignoring_case(std::string_view a, std::string_view b);

// Escapes everything that has a meaning in a URL.
std::string percent_encoded(std::string_view text);

}  // namespace memberlist::agent
