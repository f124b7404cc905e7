#include "agent/http/http_server.hpp"

#include "agent/events/event_feed.hpp"
#include "agent/events/log_history.hpp"
#include "agent/system/tcp_listener.hpp"
#include "node_client/endpoints.hpp"

namespace memberlist::agent {

namespace {

// Commands and metrics may wait for the node or for other members.
bool may_block(const HttpRequest& request) {
    return request.path.starts_with("/v1/") || request.path == "/metrics";
}

WebServer::Options answered_by(Routes& routes, WebServer::Options options) {
    options.check = [&routes](const HttpRequest& request) { return routes.check(request); };
    options.answer = [&routes](const HttpRequest& request) { return routes.answer(request); };
    options.may_block = may_block;
    return options;
}

}  // namespace

Result<std::unique_ptr<HttpServer>> HttpServer::open(const HttpOptions& options, CommandContext node,
                                                     HttpTimeouts timeouts) {
    const auto resolved = tools::resolve(options.address);
    if (!resolved) return resolved.error();
    auto dual_stack = listen_on_ipv6_if_needed(resolved->front(), node.list.local_node().address.ip,
                                               Families::both, "--http");
    auto socket =
        dual_stack ? Result<serf::rpc::Socket>(std::move(*dual_stack)) : listen_on(resolved->front());
    if (!socket) return socket.error();
    const SocketAddress address = bound_address(*socket);
    node.shows_payloads = !options.token.empty();
    // Clients that follow streams get at most half of the client slots, and those that list members
    // three eighths. So an eighth is always left for other commands and for monitoring.
    const int clients = options.clients_max;
    auto server = serve(std::move(*socket), std::move(node),
                        {.followers_max = clients / 2,
                         .listers_max = clients * 3 / 8,
                         .limit_option = "--http-clients",
                         .access = AccessRules{.hosts = options.hosts, .token = options.token}},
                        {.clients_max = clients, .timeouts = timeouts});
    if (server) (*server)->address_ = address;
    return server;
}

Result<std::unique_ptr<HttpServer>> HttpServer::serve(serf::rpc::Socket socket, CommandContext node,
                                                      Routes::Options limits, WebServer::Options options) {
    try {
        return std::unique_ptr<HttpServer>(
            new HttpServer(std::move(socket), std::move(node), std::move(limits), std::move(options)));
    } catch (const std::runtime_error& error) {
        return Error{Errc::bind_failed, error.what()};
    }
}

HttpServer::HttpServer(serf::rpc::Socket socket, CommandContext node, Routes::Options limits,
                       WebServer::Options options)
    : events_(node.events),
      log_(node.log),
      routes_(std::move(node), std::move(limits)),
      server_(std::move(socket), answered_by(routes_, std::move(options))) {
    server_.start();
    watch_streams([this] { server_.wake(); });
}

HttpServer::~HttpServer() {
    watch_streams(nullptr);
    routes_.begin_shutdown();
}

void HttpServer::watch_streams(const std::function<void()>& on_message) {
    if (events_ != nullptr) events_->watch(on_message, this);
    if (log_ != nullptr) log_->watch(on_message, this);
}

}  // namespace memberlist::agent
