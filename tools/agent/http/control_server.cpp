#include "agent/http/control_server.hpp"

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include <cerrno>

#include "agent/http/http_listener.hpp"
#include "agent/http/routes.hpp"
#include "agent/system/control_socket.hpp"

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
    serf::rpc::Socket listener(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const mode_t before = ::umask(0177);  // no other user may connect, not even for a moment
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

struct ControlServer::State {
    // Each follower holds a thread, so some are left for commands.
    State(const std::string& path, serf::rpc::Socket socket, Controlled node, HttpPatience patience,
          int threads)
        : routes(std::move(node), {.followers_max = threads * 2 / 3}),
          listener(std::move(socket), static_cast<std::size_t>(threads), routes, patience),
          file(path) {}

    Routes routes;
    HttpListener listener;
    SocketFile file;
};

Result<std::unique_ptr<ControlServer>> ControlServer::open(const std::string& path, Controlled node,
                                                           HttpPatience patience, int threads) {
    auto socket = listen_on(path);
    if (!socket) return socket.error();
    return std::unique_ptr<ControlServer>(new ControlServer(
        std::make_unique<State>(path, std::move(*socket), std::move(node), patience, threads)));
}

ControlServer::ControlServer(std::unique_ptr<State> state) : state_(std::move(state)) {}

ControlServer::~ControlServer() = default;

}  // namespace memberlist::agent
