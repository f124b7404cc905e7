// HttpServer: the agent's HTTP interface (http/routes.hpp) on a socket.
//
// request_guard.hpp has the rules for who may read and who may run commands with --http. There is
// no TLS; a proxy can add it.
#pragma once

#include <memory>

#include "agent/http/routes.hpp"
#include "agent/http/web_server.hpp"
#include "agent/options/http_options.hpp"

namespace memberlist::agent {

class HttpServer {
public:
    // Listens on TCP, for --http.
    // Errors:
    // - `invalid_argument`, `resolve_failed`: the address is malformed or unknown.
    // - `bind_failed`: the address is not ours, or its port is in use.
    static Result<std::unique_ptr<HttpServer>> open(const HttpOptions& options, CommandContext node,
                                                    HttpTimeouts timeouts = {});
    // Serves a socket that listens. Error: `bind_failed`, for lack of descriptors or threads.
    static Result<std::unique_ptr<HttpServer>> serve(serf::rpc::Socket socket, CommandContext node,
                                                     Routes::Options limits, WebServer::Options options);
    // Ends all streams, and completes the answers that are under way.
    ~HttpServer();

    const SocketAddress& address() const { return address_; }

private:
    HttpServer(serf::rpc::Socket socket, CommandContext node, Routes::Options limits,
               WebServer::Options options);
    void watch_streams(const std::function<void()>& on_message);

    SocketAddress address_;
    EventFeed* const events_;
    LogHistory* const log_;
    Routes routes_;
    WebServer server_;
};

}  // namespace memberlist::agent
