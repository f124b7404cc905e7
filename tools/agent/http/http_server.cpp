#include "agent/http/http_server.hpp"

#include "agent/http/routes.hpp"
#include "agent/tcp_listener.hpp"
#include "common/endpoints.hpp"

namespace memberlist::agent {

namespace {

// Each client that follows events or waits for a list of members holds a thread. Some are always
// left for commands and for monitoring.
constexpr std::size_t tcp_threads = 24;
constexpr int tcp_followers_max = 16;
constexpr int listers_max = 6;
static_assert(std::size_t{tcp_followers_max + listers_max} < tcp_threads);

// Listing the keys is one, too: with --serf, it asks all members.
bool is_command(const HttpRequest& request) {
    return (request.method != "GET" && request.method != "HEAD") || request.path == "/v1/keys";
}

std::optional<Refusal> check(const AccessRules& rules, const HttpRequest& request) {
    return check_request(rules, {.is_command = is_command(request),
                                 .path = request.path,
                                 .host = request.only_field("Host"),
                                 .origin = request.field("Origin"),
                                 .authorization = request.only_field("Authorization"),
                                 .fetch_site = request.field("Sec-Fetch-Site"),
                                 .fetch_destination = request.field("Sec-Fetch-Dest")});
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
      routes_(std::make_unique<Routes>(
          std::move(node),
          Routes::Options{.followers_max = tcp_followers_max,
                          .listers_max = listers_max,
                          .check = [this](const HttpRequest& request) { return check(rules_, request); }})),
      listener_(std::move(socket), tcp_threads, *routes_, patience) {}

HttpServer::~HttpServer() = default;

}  // namespace memberlist::agent
