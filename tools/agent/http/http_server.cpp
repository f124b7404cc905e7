#include "agent/http/http_server.hpp"

#include "agent/http/routes.hpp"
#include "agent/system/tcp_listener.hpp"
#include "common/endpoints.hpp"

namespace memberlist::agent {

namespace {

bool is_command(const HttpRequest& request) { return !request.only_looks() || is_private_path(request.path); }

std::optional<Refusal> check(const AccessRules& rules, const HttpRequest& request) {
    return check_request(rules, {.is_command = is_command(request),
                                 .path = request.path,
                                 .host = request.host(),
                                 .origin = request.field("Origin"),
                                 .authorization = request.only_field("Authorization"),
                                 .fetch_site = request.field("Sec-Fetch-Site"),
                                 .fetch_destination = request.field("Sec-Fetch-Dest"),
                                 .is_http_1_0 = request.is_http_1_0});
}

// Each client that follows events or waits for a list of members holds a thread. An eighth of the
// threads is always left for commands and for monitoring.
Routes::Options route_options(int clients, const AccessRules& rules) {
    return {.followers_max = clients / 2,
            .listers_max = clients * 3 / 8,
            .limit_option = "--http-clients",
            .check = [&rules](const HttpRequest& request) { return check(rules, request); }};
}

}  // namespace

Result<std::unique_ptr<HttpServer>> HttpServer::open(const HttpOptions& options, Controlled node,
                                                     HttpPatience patience) {
    asio::io_context io;
    const auto resolved = tools::resolve(io, options.address);
    if (!resolved) return resolved.error();
    auto socket = listen_on(resolved->front());
    if (!socket) return socket.error();
    return std::unique_ptr<HttpServer>(
        new HttpServer(std::move(*socket), options, std::move(node), patience));
}

HttpServer::HttpServer(serf::rpc::Socket socket, const HttpOptions& options, Controlled node,
                       HttpPatience patience)
    : address_(bound_address(socket)),
      rules_{.hosts = options.hosts, .token = options.token, .is_loopback = address_.ip.is_loopback()},
      routes_(std::make_unique<Routes>(std::move(node), route_options(options.clients_max, rules_))),
      listener_(std::move(socket), static_cast<std::size_t>(options.clients_max), *routes_, patience) {}

HttpServer::~HttpServer() = default;

}  // namespace memberlist::agent
