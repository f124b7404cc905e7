// Decides which requests --http answers. The rules keep out web pages of other sites, which a
// browser on this host might let in, and clients without permission:
//
//   the client            may read                                   may run commands
//   anybody               the paths that are open to everybody       no
//   at 127.0.0.1 or ::1   without a token, what the page shows, too  no
//   token as a password   everything                                 no
//   token as a bearer     everything                                 yes
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/commands/command_table.hpp"
#include "agent/http/http_message.hpp"

namespace memberlist::agent {

struct AccessRules {
    std::vector<std::string> hosts = {};  ///< Names of this agent besides localhost.
    std::string token = {};               ///< Empty if none is configured.
};

// Returns why the request is refused, or nothing if it may be answered. `open_to` is who may read
// its path without a token. Compares the token in constant time.
std::optional<Refusal> check_request(const AccessRules& rules, const HttpRequest& request, Readers open_to);

}  // namespace memberlist::agent
