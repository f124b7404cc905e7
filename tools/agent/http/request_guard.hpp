// Decides which requests --http answers. The rules keep out web pages of other sites, which a
// browser on this host might let in, and refuse commands from clients without permission.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/http/http_message.hpp"

namespace memberlist::agent {

struct AccessRules {
    std::vector<std::string> hosts = {};  ///< Names of this agent besides localhost.
    /// The bearer token that commands require; empty if none is configured.
    std::string token = {};
    bool is_loopback = true;  ///< Whether only this host can connect.
};

// Returns why the request is refused, or nothing if it may be answered. Compares the token in
// constant time.
std::optional<Refusal> check_request(const AccessRules& rules, const HttpRequest& request);

}  // namespace memberlist::agent
