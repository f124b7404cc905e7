#include "agent/system/tcp_listener.hpp"

#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>
#include <system_error>

#include "agent/system/error_output.hpp"
#include "node_client/endpoints.hpp"
#include "os/sockets.hpp"

namespace memberlist::agent {

Result<serf::rpc::Socket> listen_on(const SocketAddress& address, Families families) {
    const auto endpoint = tools::tcp_endpoint(address);
    serf::rpc::Socket listener(os::open_socket(endpoint.protocol().family(), SOCK_STREAM));
    const int reuse = 1;
    const int v6_only = families == Families::ipv6_only ? 1 : 0;
    const bool is_bound =
        listener.is_open() &&
        ::setsockopt(listener.descriptor(), SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof reuse) == 0 &&
        (families == Families::system_default ||
         ::setsockopt(listener.descriptor(), IPPROTO_IPV6, IPV6_V6ONLY, &v6_only, sizeof v6_only) == 0) &&
        ::bind(listener.descriptor(), endpoint.data(), static_cast<socklen_t>(endpoint.size())) == 0 &&
        ::listen(listener.descriptor(), SOMAXCONN) == 0;
    if (!is_bound) return Error{Errc::bind_failed, std::generic_category().message(errno)};
    return listener;
}

std::optional<serf::rpc::Socket> listen_on_ipv6_if_needed(const SocketAddress& address,
                                                          const IpAddress& advertised, Families families,
                                                          const std::string& option) {
    if (advertised.is_v4() || !address.ip.is_v4() || !address.ip.is_unspecified()) return std::nullopt;
    auto listener = listen_on({.ip = IpAddress(), .port = address.port}, families);
    if (listener) return std::move(*listener);
    complain(option +
             " listens on IPv4 only, although this node advertises IPv6: " + listener.error().message());
    return std::nullopt;
}

SocketAddress bound_address(const serf::rpc::Socket& socket) {
    asio::ip::tcp::endpoint endpoint;
    auto size = static_cast<socklen_t>(endpoint.capacity());
    ::getsockname(socket.descriptor(), endpoint.data(), &size);
    return tools::socket_address(endpoint.address(), endpoint.port());
}

std::optional<IpAddress> client_address(int connection) {
    asio::ip::tcp::endpoint client;
    auto size = static_cast<socklen_t>(client.capacity());
    if (::getpeername(connection, client.data(), &size) != 0) return std::nullopt;
    const auto family = client.data()->sa_family;
    if (family != AF_INET && family != AF_INET6) return std::nullopt;
    return tools::socket_address(client.address(), client.port()).ip;
}

}  // namespace memberlist::agent
