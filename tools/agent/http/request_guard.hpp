// Decides which requests --http answers. The rules keep out web pages of other sites, which a
// browser on this host might let in, and everybody who may not run commands.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/http/http_message.hpp"

namespace memberlist::agent {

struct AccessRules {
    std::vector<std::string> hosts = {};  ///< Names of this agent besides localhost.
    std::string token = {};               ///< Required for commands; empty: none.
    bool is_loopback = true;              ///< Whether only this host can connect.
};

// The parts of a request that the rules depend on. A field that the request lacks is empty.
struct RequestFields {
    bool is_command = false;  ///< Whether it does more than look at this agent.
    std::string_view path = {};
    std::optional<std::string_view> host = {};  ///< See HttpRequest::host().
    std::string_view origin = {};
    std::string_view authorization = {};
    std::string_view fetch_site = {};         ///< Sec-Fetch-Site: which page asks.
    std::string_view fetch_destination = {};  ///< Sec-Fetch-Dest: what it wants to load.
    bool is_http_1_0 = false;
};

// Returns why the request is refused, or nothing if it may be answered. Compares the token in
// constant time.
std::optional<Refusal> check_request(const AccessRules& rules, const RequestFields& request);

}  // namespace memberlist::agent
