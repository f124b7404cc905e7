#include "agent/system/tcp_listener.hpp"

#include <sys/socket.h>

#include <cerrno>
#include <system_error>

#include "common/endpoints.hpp"
#include "os/sockets.hpp"

namespace memberlist::agent {

Result<serf::rpc::Socket> listen_on(const SocketAddress& address) {
    const auto endpoint = tools::tcp_endpoint(address);
    serf::rpc::Socket listener(os::open_socket(endpoint.protocol().family(), SOCK_STREAM));
    const int reuse = 1;
    const bool is_bound =
        listener.is_open() &&
        ::setsockopt(listener.descriptor(), SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof reuse) == 0 &&
        ::bind(listener.descriptor(), endpoint.data(), static_cast<socklen_t>(endpoint.size())) == 0 &&
        ::listen(listener.descriptor(), SOMAXCONN) == 0;
    if (!is_bound) return Error{Errc::bind_failed, std::generic_category().message(errno)};
    return listener;
}

SocketAddress bound_address(const serf::rpc::Socket& socket) {
    asio::ip::tcp::endpoint endpoint;
    auto size = static_cast<socklen_t>(endpoint.capacity());
    ::getsockname(socket.descriptor(), endpoint.data(), &size);
    return tools::socket_address(endpoint.address(), endpoint.port());
}

}  // namespace memberlist::agent
