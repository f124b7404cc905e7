// CheckUrl: the URL of an HTTP check, or of a redirect that it follows. The oldest Boost that we
// support has no parser of URLs.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "memberlist/result.hpp"

namespace memberlist::agent {

struct CheckUrl {
    bool uses_tls = false;
    std::string authority;  ///< Host and port, as written.
    std::string host;
    std::uint16_t port = 0;
    std::string path;   ///< Begins with "/".
    std::string query;  ///< Begins with "?", or is empty.

    // Error: `invalid_argument`. Its message does not quote `text`, which may contain a password.
    static Result<CheckUrl> parse(std::string_view text);
    // Returns where the header Location leads from here (RFC 3986, 5.2). Errors: as for parse().
    Result<CheckUrl> follow(const std::string& header) const;
    // Returns the URL without its query, which may contain a secret, for logs and Consul's catalog.
    std::string without_query() const;
};

}  // namespace memberlist::agent
