// Strand, Socket and Timer: how a node waits, on its own thread or on the application's executor.
//
// They include no Asio, because the application's executor belongs to another Asio than ours
// (memberlist/detail/reactor.hpp). Asio reports that a socket is readable, connects and writes; the
// other calls go to the system. Only Strand::post() is thread-safe.
#pragma once

#include <functional>
#include <memory>

#include "base/fork.hpp"
#include "memberlist/address.hpp"
#include "memberlist/detail/reactor.hpp"
#include "memberlist/detail/standing_operation.hpp"
#include "os/sockets.hpp"

namespace memberlist::net {

using detail::StandingOperation;
using detail::Task;
using detail::WaitHandler;
using Timer = detail::ReactorTimer;

// A handler that keeps `target` alive, and calls its member `function` with the error.
template <auto function, class Target>
WaitHandler calling(std::shared_ptr<Target> target) {
    return {std::move(target), [](void* kept, int error) {
                std::invoke(function, *static_cast<Target*>(kept),
                            error == 0 ? std::error_code() : os::socket_error(error));
            }};
}

// A non-blocking socket that programs which we execute do not inherit. Closed if it is
// default-constructed or moved from.
class Socket {
public:
    using Kind = detail::ReactorSocket::Kind;

    bool is_open() const { return handle() != os::no_socket; }
    os::Socket handle() const { return parts_ != nullptr ? parts_->handle : os::no_socket; }
    SocketAddress local_address() const;

    // These functions need an open socket. They forward to detail::ReactorSocket.
    void wait_until_readable(WaitHandler handler, StandingOperation* memory = nullptr) {
        parts_->socket->wait_until_readable(std::move(handler), memory);
    }
    void connect(const SocketAddress& to, WaitHandler handler);
    void write(BytesView bytes, WaitHandler handler) {
        parts_->socket->write(bytes.data(), bytes.size(), std::move(handler));
    }
    void cancel() { parts_->socket->cancel(); }

    void close();
    // Closes the socket with a TCP reset. After an orderly close, the peer's next write would
    // succeed although nobody reads it.
    void close_with_reset();

private:
    friend class Strand;
    struct Parts {
        ~Parts() { close(); }
        void close();

        // Outlives close(), because a canceled write still refers to it.
        std::unique_ptr<detail::ReactorSocket> socket;
        os::Socket handle = os::no_socket;
        ClosedInChildren closed_in_children;
    };

    std::unique_ptr<Parts> parts_;
};

// Copies refer to the same strand.
class Strand {
public:
    enum class Thread : std::uint8_t { ours, applications };

    Strand(std::shared_ptr<detail::Reactor> reactor, Thread thread)
        : reactor_(std::move(reactor)), thread_(thread) {}

    void post(Task task) const { reactor_->post(std::move(task)); }
    bool is_running_in_this_thread() const { return reactor_->is_running_in_this_thread(); }

    std::unique_ptr<Timer> make_timer() const { return reactor_->make_timer(); }
    // open() and accept() return a closed socket after an error.
    Socket open(int family, Socket::Kind kind, std::error_code& error) const;
    // Never waits; see os::accept_socket().
    Socket accept(const Socket& listening, SocketAddress& from, std::error_code& error) const;

private:
    Socket adopt(os::Socket handle, int family, Socket::Kind kind, std::error_code& error) const;

    std::shared_ptr<detail::Reactor> reactor_;
    Thread thread_;
};

}  // namespace memberlist::net
