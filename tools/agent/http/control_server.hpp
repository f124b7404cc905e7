// ControlServer: serves the agent's HTTP interface (http/routes.hpp) on a Unix socket.
//
// Only the user who runs the agent can use the socket (mode 0600). The server has threads of its
// own, so a slow client delays neither the node nor other clients.
#pragma once

#include <memory>
#include <string>

#include "agent/commands/commands.hpp"
#include "agent/http/http_connection.hpp"

namespace memberlist::agent {

class ControlServer {
public:
    // Listens on `path`.
    // Errors:
    // - `bind_failed`: the path is too long, in use or not writable.
    static Result<std::unique_ptr<ControlServer>> open(const std::string& path, Controlled node,
                                                       HttpPatience patience = {}, int threads = 96);
    // Ends all streams, completes the answers that are under way, and removes the socket.
    ~ControlServer();
    ControlServer(const ControlServer&) = delete;
    ControlServer& operator=(const ControlServer&) = delete;

private:
    struct State;
    explicit ControlServer(std::unique_ptr<State> state);

    std::unique_ptr<State> state_;
};

}  // namespace memberlist::agent
