// Asks an agent through its control socket.
#pragma once

#include <string>
#include <string_view>

#include "base/function_ref.hpp"
#include "memberlist/result.hpp"
#include "serf/rpc/socket.hpp"

namespace memberlist::agent {

// Sends a request to the agent at this socket, and passes the body of its answer to `on_part`.
// Returns the status of HTTP. Waits up to a minute for each part of the answer, because a join
// takes half a minute.
// Errors:
// - `stream_closed`: the agent does not run, or its answer is not complete.
Result<int> ask_agent_at(const std::string& socket, std::string_view method, std::string_view target,
                         std::string_view body, FunctionRef<bool(std::string_view part)> on_part);

struct ConnectedAgent {
    const serf::rpc::Socket& socket;
    std::string name;  ///< The agent's socket path or address, for error messages.
    std::string host = "localhost";
    std::string token = {};  ///< The bearer token to send; empty for none.
};

// Like ask_agent_at(), but on a socket that is already connected, which may be a TCP socket.
Result<int> ask_agent_on(const ConnectedAgent& agent, std::string_view method, std::string_view target,
                         std::string_view body, FunctionRef<bool(std::string_view part)> on_part);

}  // namespace memberlist::agent
