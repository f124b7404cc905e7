// ControlServer: serves the agent's HTTP interface (http/routes.hpp) on a Unix socket.
//
// Only the user who runs the agent can use the socket (mode 0600). A slow client delays neither
// the node nor other clients.
#pragma once

#include <memory>
#include <string>

#include "agent/http/http_server.hpp"
#include "agent/system/control_socket.hpp"

namespace memberlist::agent {

// The destructor removes the socket file, ends all streams, and completes the answers under way.
class ControlServer {
public:
    // Listens on `path`.
    // Errors:
    // - `bind_failed`: the path is too long, in use or not writable.
    static Result<std::unique_ptr<ControlServer>> open(const std::string& path, CommandContext node,
                                                       HttpTimeouts timeouts = {}, int clients = 96);
    // Returns the error that open() would return.
    static Result<void> try_path(const std::string& path);

private:
    ControlServer(std::unique_ptr<HttpServer> server, const std::string& path)
        : server_(std::move(server)), file_(path) {}

    const std::unique_ptr<HttpServer> server_;
    const SocketFile file_;
};

}  // namespace memberlist::agent
