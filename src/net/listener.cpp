#include "net/listener.hpp"

#include <algorithm>
#include <asio/error.hpp>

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
      log_(std::move(log)),
      spare_(acceptor_.get_executor()) {
    take_spare();
}

// No effect if the process has no descriptor left.
void Listener::take_spare() {
    std::error_code error;
    spare_.open(acceptor_.local_endpoint(error).protocol(), error);
    if (!error) os::keep_from_children(spare_.native_handle());
}

void Listener::accept() {
    const auto on_accept = [self = shared_from_this()](const std::error_code& error,
                                                       asio::ip::tcp::socket socket) {
        if (!self->acceptor_.is_open()) return;
        if (error) return self->on_error(error);
        self->backoff_ = {};
        os::keep_from_children(socket.native_handle());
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

// Go leaves them waiting.
void Listener::refuse_waiting() {
    std::error_code error;
    spare_.close(error);
    acceptor_.native_non_blocking(true, error);
    for (int i = 0; i < refused_per_turn && !error; ++i) {
        const os::Socket connection = ::accept(acceptor_.native_handle(), nullptr, nullptr);
        if (connection == os::no_socket) break;
        os::close_socket(connection);
    }
    take_spare();
}

void Listener::close() {
    std::error_code ignored;
    acceptor_.close(ignored);
    spare_.close(ignored);
    pause_timer_.cancel();
}

}  // namespace memberlist::net
