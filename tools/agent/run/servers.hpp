// Opens the servers that every agent can have.
#pragma once

#include "agent/http/control_server.hpp"
#include "agent/http/http_server.hpp"
#include "agent/options/options.hpp"

namespace memberlist::agent {

// Returns null if there is to be no control socket. If the default path cannot be used, the agent
// warns and runs without the socket; an unusable --control is an error.
Result<std::unique_ptr<ControlServer>> open_control(const Options& options, CommandContext node);

// Checks that --control and --http can be opened; call it before creating the node. The node joins
// as soon as it exists, so an agent that gave up only afterwards would stay in the cluster as a
// failed member.
Result<void> check_servers(const Options& options);

// Returns null without --http.
Result<std::unique_ptr<HttpServer>> open_http(const Options& options, CommandContext node);

}  // namespace memberlist::agent
