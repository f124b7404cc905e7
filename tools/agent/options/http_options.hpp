// The options of the agent's HTTP interface on TCP: --http and those that go with it.
#pragma once

#include <string>
#include <vector>

#include "memberlist/result.hpp"

namespace memberlist::agent {

struct HttpOptions {
    std::string address = {};             ///< HOST:PORT to listen on; empty: none.
    std::vector<std::string> hosts = {};  ///< Its names, besides localhost and addresses.
    std::string token = {};               ///< Required for commands; empty: none.
    std::string token_file = {};          ///< Where the token comes from.
    int clients_max = 128;                ///< How many are served at a time.
    std::string metrics_prefix = {};      ///< Of every metric, also on the control socket.
};

// Reads the token from a file, without the white space at its end. Error: `invalid_argument`; does
// not repeat the token.
Result<std::string> read_http_token(const std::string& path);

}  // namespace memberlist::agent
