#include "agent/run/servers.hpp"

#include "agent/commands/cluster_access.hpp"
#include "agent/system/control_socket.hpp"
#include "agent/system/error_output.hpp"
#include "agent/system/tcp_listener.hpp"
#include "base/logger.hpp"
#include "node_client/endpoints.hpp"

namespace memberlist::agent {

namespace {

void report_no_control(const Config& config) {
    Logger(config.log, config.log_level, config.name)
        .info(
            "there is no control socket, because the agent has no folder of its own for it; "
            "--control PATH creates one");
}

Error http_refused(const Options& options, const Error& why) {
    return {Errc::invalid_argument,
            options.sources.origin_of("--http", options.http.address) + ": " + why.message()};
}

}  // namespace

Result<std::unique_ptr<ControlServer>> open_control(const Options& options, CommandContext node) {
    const std::string path =
        options.control ? *options.control : usual_control_path(node.list.bound_address());
    if (path.empty()) {
        if (!options.control) report_no_control(options.config);
        return std::unique_ptr<ControlServer>();
    }
    node.cluster_access = offer_cluster_access(node.list, options.config, options.route_options, path);
    auto server = ControlServer::open(path, std::move(node));
    if (server) return server;
    const std::string text = path + ": " + server.error().message();
    if (options.control) return Error{Errc::invalid_argument, options.sources.origin_of("--control", text)};
    complain("the control socket " + text + "; to control this agent, choose another path with --control");
    return std::unique_ptr<ControlServer>();
}

Result<void> check_servers(const Options& options) {
    if (const std::string path = options.control.value_or(""); !path.empty()) {
        if (const auto usable = ControlServer::try_path(path); !usable)
            return Error{Errc::invalid_argument,
                         options.sources.origin_of("--control", path) + ": " + usable.error().message()};
    }
    if (options.http.address.empty()) return {};
    const auto resolved = tools::resolve(options.http.address);
    const auto socket = resolved ? listen_on(resolved->front()) : resolved.error();
    return socket ? Result<void>() : http_refused(options, socket.error());
}

Result<std::unique_ptr<HttpServer>> open_http(const Options& options, CommandContext node) {
    if (options.http.address.empty()) return std::unique_ptr<HttpServer>();
    auto server = HttpServer::open(options.http, std::move(node));
    if (!server) return http_refused(options, server.error());
    const Config& config = options.config;
    Logger(config.log, config.log_level, config.name)
        .info("serving HTTP on {address}", {{"address", (*server)->address().to_string()}});
    return server;
}

}  // namespace memberlist::agent
