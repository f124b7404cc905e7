// The options of the agent's HTTP interface on TCP: --http and those that go with it.
#pragma once

#include <string>
#include <vector>

#include "memberlist/result.hpp"

namespace memberlist::agent {

struct HttpOptions {
    /// The HOST:PORT to listen on; empty if there is no HTTP server.
    std::string address = {};
    /// The host names under which the HTTP server may be reached, besides localhost and IP
    /// addresses.
    std::vector<std::string> hosts = {};
    /// The token of --http-token-file; empty if none is configured.
    std::string token = {};
    std::string token_file = {};  ///< The file from which `token` was read.
    int clients_max = 128;        ///< How many clients are served at a time.
    /// Put before the name of every metric, also on the control socket.
    std::string metrics_prefix = {};
};

// Reads the token from a file, without the white space at its end. Error: `invalid_argument`, whose
// message does not quote the token.
Result<std::string> read_http_token(const std::string& path);

}  // namespace memberlist::agent
