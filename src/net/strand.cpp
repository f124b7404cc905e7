#include "net/strand.hpp"

#include "base/assert.hpp"
#include "os/raw_address.hpp"

namespace memberlist::net {

SocketAddress Socket::local_address() const { return os::from_raw(os::local_address(handle())); }

void Socket::connect(const SocketAddress& to, WaitHandler handler) {
    const auto raw = os::to_raw(to, os::address_family(to.ip));
    MEMBERLIST_ASSERT(raw.has_value());
    parts_->socket->connect(&raw->storage, static_cast<std::size_t>(raw->size), std::move(handler));
}

void Socket::close() {
    if (parts_ != nullptr) parts_->close();
}

void Socket::close_with_reset() {
    if (is_open()) os::reset_on_close(handle());
    close();
}

void Socket::Parts::close() {
    if (std::exchange(handle, os::no_socket) == os::no_socket) return;
    const NoForks no_forks;
    closed_in_children.reset();
    socket->close();
}

Socket Strand::open(int family, Socket::Kind kind, std::error_code& error) const {
    const NoForks no_forks;
    const int type = kind == Socket::Kind::datagrams ? SOCK_DGRAM : SOCK_STREAM;
    const os::Socket handle = os::open_socket(family, type);
    error = handle == os::no_socket ? os::last_socket_error() : std::error_code();
    return error ? Socket() : adopt(handle, family, kind, error);
}

Socket Strand::accept(const Socket& listening, SocketAddress& from, std::error_code& error) const {
    const NoForks no_forks;
    sockaddr_storage peer{};
    const os::Socket handle = os::accept_socket(listening.handle(), peer, error);
    if (error) return {};
    from = os::from_raw(peer);
    return adopt(handle, peer.ss_family, Socket::Kind::stream, error);
}

// Wraps a system socket in a Socket. Closes `handle` after a failure.
Socket Strand::adopt(os::Socket handle, int family, Socket::Kind kind, std::error_code& error) const {
    os::OwnedSocket owned(handle);
    Socket adopted;
    adopted.parts_ = std::make_unique<Socket::Parts>();
    Socket::Parts& parts = *adopted.parts_;
    parts.socket = reactor_->make_socket();
    if (const int refused = parts.socket->adopt(static_cast<std::uintptr_t>(handle), family, kind)) {
        error = os::socket_error(refused);
        return {};
    }
    parts.handle = owned.release();
    // Only the sockets of our own thread are closed in the child of a fork. A node on the
    // application's executor may go on in the child, as after daemon().
    if (thread_ == Thread::ours) parts.closed_in_children.set(handle);
    return adopted;
}

}  // namespace memberlist::net
