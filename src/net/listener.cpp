#include "net/listener.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <asio/error.hpp>

#include "net/bound_sockets.hpp"
#include "net/tcp_endpoint.hpp"

namespace memberlist::net {

namespace {

constexpr std::chrono::milliseconds pause_min{5};
constexpr std::chrono::milliseconds pause_max{1000};

// Limits how long refusing connections can occupy the strand.
constexpr int refused_per_turn = 256;

}  // namespace

std::chrono::milliseconds AcceptBackoff::next() {
    pause_ = std::clamp(pause_ * 2, pause_min, pause_max);
    return pause_;
}

Listener::Listener(asio::ip::tcp::acceptor bound, Observer& observer, Logger log)
    : acceptor_(std::move(bound)),
      pause_timer_(acceptor_.get_executor()),
      observer_(observer),
      log_(std::move(log)) {}

void Listener::accept() {
    const auto on_accept = [self = shared_from_this()](const std::error_code& error,
                                                       asio::ip::tcp::socket socket) {
        if (!self->acceptor_.is_open()) return;
        if (error) return self->on_error(error);
        self->backoff_ = {};
        close_on_exec(socket.native_handle());
        const SocketAddress from = from_tcp_endpoint(self->peer_);
        self->accept();  // first, because a lack of memory may interrupt the report
        self->observer_.on_accepted(std::move(socket), from);
    };
    acceptor_.async_accept(peer_, accepting_.completed_by(on_accept));
}

void Listener::on_error(const std::error_code& error) {
    pause_timer_.expires_after(backoff_.next());
    // First, because a lack of memory may interrupt the rest.
    pause_timer_.async_wait(pausing_.completed_by([self = shared_from_this()](const std::error_code&) {
        if (self->acceptor_.is_open()) self->accept();
    }));
    if (error == asio::error::no_descriptors) refuse_waiting();
    log_.error("Error accepting TCP connection: {error}", {{"error", error}});
}

// Go leaves them waiting. The acceptor does not block: Asio has begun to use it.
void Listener::refuse_waiting() {
    spare_.release();
    for (int i = 0; i < refused_per_turn; ++i) {
        const int connection = ::accept(acceptor_.native_handle(), nullptr, nullptr);
        if (connection < 0) break;
        ::close(connection);
    }
    spare_.take();
}

void Listener::close() {
    std::error_code ignored;
    acceptor_.close(ignored);
    pause_timer_.cancel();
}

}  // namespace memberlist::net
