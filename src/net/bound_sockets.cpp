#include "net/bound_sockets.hpp"

#include <chrono>
#include <thread>

#include "base/assert.hpp"
#include "base/fork.hpp"
#include "os/raw_address.hpp"

namespace memberlist::net {

namespace {

constexpr int free_port_tries = 10;
// How long to wait for an exiting parent process to release its port. That can take a while,
// because a process frees its memory first, and its sockets after that.
constexpr std::chrono::seconds parent_exit_max{2};
constexpr std::chrono::milliseconds parent_exit_pause{5};

Error bind_error(const char* protocol, const SocketAddress& address, const std::error_code& reason) {
    return Error{Errc::bind_failed, std::string("cannot bind ") + protocol + " address " +
                                        address.to_string() + ": " + reason.message()};
}

Socket open_bound(const Strand& strand, const SocketAddress& address, Socket::Kind kind,
                  std::error_code& error) {
    const int family = os::address_family(address.ip);
    const auto raw = os::to_raw(address, family);
    MEMBERLIST_ASSERT(raw.has_value());
    Socket socket = strand.open(family, kind, error);
    const os::Socket handle = socket.handle();
    const bool listens = kind == Socket::Kind::listening;
    // Set explicitly because the system's default differs between hosts.
    if (!error && family == AF_INET6) error = os::set_option(handle, IPPROTO_IPV6, IPV6_V6ONLY, 0);
    if (!error) error = listens ? os::prepare_for_listening(handle) : os::prepare_for_datagrams(handle);
    if (!error) error = os::bind_socket(handle, &raw->storage, static_cast<std::size_t>(raw->size));
    if (!error && listens) error = os::start_listening(handle);
    return socket;
}

Result<BoundSockets> bind_once(const Strand& strand, const SocketAddress& wanted) {
    std::error_code error;
    Socket listening = open_bound(strand, wanted, Socket::Kind::listening, error);
    if (error) return bind_error("TCP", wanted, error);
    SocketAddress bound = wanted;
    bound.port = listening.local_address().port;
    if (bound.port == 0) return bind_error("TCP", wanted, os::last_socket_error());
    Socket udp = open_bound(strand, bound, Socket::Kind::datagrams, error);
    if (error) return bind_error("UDP", wanted, error);
    return BoundSockets{std::move(listening), std::move(udp), bound};
}

// Whether this process was forked from one that has had a node. The first call marks the calling
// process as having had one.
bool has_parent_with_node() {
    const NoForks no_forks;
    static const ForkDetector first_node;
    return first_node.has_forked();
}

}  // namespace

void wait_for_parent_to_free(const Strand& strand, const SocketAddress& wanted) {
    if (!has_parent_with_node() || wanted.port == 0) return;
    const auto end = std::chrono::steady_clock::now() + parent_exit_max;
    while (!bind_once(strand, wanted) && std::chrono::steady_clock::now() < end)
        std::this_thread::sleep_for(parent_exit_pause);
}

Result<BoundSockets> bind_sockets(const Strand& strand, const SocketAddress& wanted) {
    auto sockets = bind_once(strand, wanted);
    if (wanted.port != 0) return sockets;
    // A port that is free for TCP may be in use for UDP.
    for (int tries = 1; !sockets && tries < free_port_tries; ++tries) sockets = bind_once(strand, wanted);
    return sockets;
}

}  // namespace memberlist::net
