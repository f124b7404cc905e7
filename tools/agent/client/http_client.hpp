// Asks a running agent, through its control socket or its HTTP server.
#pragma once

#include <string>

#include "consul/http_connection.hpp"

namespace memberlist::agent {

struct AgentAddress {
    /// The control socket's path. If empty, the socket of the only running agent is used.
    std::string socket;
    /// The HOST:PORT of an agent's HTTP server, to use instead of the socket. May be empty.
    std::string http = {};
    /// The bearer token for `http`. If empty, MEMBERLIST_HTTP_TOKEN is used, if it is set.
    std::string token = {};
};

// Errors: `resolve_failed`, and `stream_closed` if the agent does not run.
Result<consul::HttpConnection> connect_to_agent(const AgentAddress& agent);

// Sends a request, which is a POST if it has a `body`, and passes the body of the answer to
// `on_part`. Returns the status. Waits up to a minute for each part, because a join takes half a
// minute. Error: `stream_closed`, if the answer is not complete.
Result<int> ask_agent_on(const AgentAddress& agent, consul::HttpConnection& connection,
                         const std::string& target, const std::string& body, const consul::OnPart& on_part);

}  // namespace memberlist::agent
