// The requests that web_server.hpp reads, and the responses with which routes.hpp answers them.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "memberlist/address.hpp"

namespace memberlist::agent {

struct HttpField {
    std::string name;
    std::string value;
};

struct Refusal {
    int status = 0;  ///< The HTTP status code.
    std::string reason;
};

struct HttpRequest {
    /// If set, the request gets this refusal as its answer, and the other fields may be empty.
    std::optional<Refusal> fault = {};
    std::optional<IpAddress> client = {};  ///< Set for the check of a request on TCP.
    std::string method = {};
    bool is_http_1_0 = false;
    /// The host and port, if the target is a full URL such as http://host/metrics.
    std::optional<std::string> authority = {};
    std::string path = {};                   ///< Decoded, and without the query string.
    std::vector<HttpField> parameters = {};  ///< The decoded parameters of the query string.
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
    /// If set, the body is a stream, and this function returns its next part. It never blocks; an
    /// empty text means that nothing is ready yet.
    std::function<std::string()> next = {};
};

// Returns the status line and the header fields. A stream without chunked encoding ends when the
// connection closes.
std::string head_of(const HttpResponse& response, bool has_chunks);
// Frames `text` as one chunk of a chunked body. An empty chunk ends the body.
std::string body_chunk(std::string_view text);

// Compares host names or header names, which are case-insensitive.
bool equals_ignoring_case(std::string_view a, std::string_view b);

}  // namespace memberlist::agent
