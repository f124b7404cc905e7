// HttpServer: the agent's HTTP interface on TCP, for --http.
//
// request_guard.hpp has the rules for who may read and who may run commands. There is no TLS; a
// proxy can add it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "agent/commands/commands.hpp"
#include "agent/http/http_listener.hpp"
#include "agent/http/request_guard.hpp"
#include "agent/options/http_options.hpp"

namespace memberlist::agent {

class HttpServer {
public:
    // Errors:
    // - `invalid_argument`, `resolve_failed`: the address is malformed or unknown.
    // - `bind_failed`: the address is not ours, or its port is in use.
    static Result<std::unique_ptr<HttpServer>> open(const HttpOptions& options, Controlled node,
                                                    HttpPatience patience = {});
    // Ends all streams, and completes the answers that are under way.
    ~HttpServer();
    HttpServer(const HttpServer&) = delete;
    HttpServer& operator=(const HttpServer&) = delete;

    const SocketAddress& address() const { return address_; }

private:
    HttpServer(serf::rpc::Socket socket, const HttpOptions& options, Controlled node, HttpPatience patience);

    const SocketAddress address_;
    const AccessRules rules_;
    const std::unique_ptr<Routes> routes_;
    HttpListener listener_;
};

}  // namespace memberlist::agent
