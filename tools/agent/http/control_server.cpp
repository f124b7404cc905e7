#include "agent/http/control_server.hpp"

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include <cerrno>

#include "os/sockets.hpp"

namespace memberlist::agent {

namespace {

Result<serf::rpc::Socket> listen_on(const std::string& path) {
    sockaddr_un address{};
    if (path.size() >= sizeof address.sun_path)
        return Error{Errc::bind_failed,
                     "the path must be shorter than " + std::to_string(sizeof address.sun_path) + " bytes"};
    if (auto cleared = clear_control_path(path); !cleared) return cleared.error();
    address.sun_family = AF_UNIX;
    path.copy(address.sun_path, path.size());
    serf::rpc::Socket listener(os::open_socket(AF_UNIX, SOCK_STREAM));
    // Create the socket with mode 0600, so that no other user can connect even for a moment.
    const mode_t before = ::umask(0177);
    const bool is_bound =
        listener.is_open() &&
        ::bind(listener.descriptor(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 &&
        ::listen(listener.descriptor(), SOMAXCONN) == 0;
    const int reason = errno;
    ::umask(before);
    if (!is_bound) return Error{Errc::bind_failed, std::generic_category().message(reason)};
    return listener;
}

}  // namespace

Result<void> ControlServer::try_path(const std::string& path) {
    const auto socket = listen_on(path);
    if (!socket) return socket.error();
    const SocketFile removed_again(path);
    return {};
}

Result<std::unique_ptr<ControlServer>> ControlServer::open(const std::string& path, CommandContext node,
                                                           HttpTimeouts timeouts, int clients) {
    auto socket = listen_on(path);
    if (!socket) return socket.error();
    // Clients that follow a stream keep their slots, so a third of the slots is reserved for
    // commands.
    auto server = HttpServer::serve(std::move(*socket), std::move(node), {.followers_max = clients * 2 / 3},
                                    {.clients_max = clients, .timeouts = timeouts});
    if (!server) return server.error();
    return std::unique_ptr<ControlServer>(new ControlServer(std::move(*server), path));
}

}  // namespace memberlist::agent
