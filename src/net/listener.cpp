#include "net/listener.hpp"

#include <algorithm>
#include <array>
#include <asio/error.hpp>
#include <new>
#include <optional>

#include "net/tcp_endpoint.hpp"

namespace memberlist::net {

namespace {

constexpr std::chrono::milliseconds pause_min{5};
constexpr std::chrono::milliseconds pause_max{1000};

// Limits how long refusing connections can occupy the strand.
constexpr int refused_per_turn = 256;

struct AcceptedSocket {
    asio::ip::tcp::socket socket;
    SocketAddress from;
};

// A slow handler may run between two turns. With one connection per turn, an overload would queue
// up in the system's backlog, where nothing is refused and pings wait, too. Many more would fill a
// source's places before the first of them is read.
using Newcomers = std::array<std::optional<AcceptedSocket>, 8>;

// Returns `socket`, and the connections that wait behind it. The next turn deals with errors.
Newcomers accept_more(asio::ip::tcp::acceptor& acceptor, asio::ip::tcp::socket socket,
                      asio::ip::tcp::endpoint peer) {
    Newcomers newcomers;
    const auto take = [&](std::size_t place, asio::ip::tcp::socket accepted) {
        os::keep_from_children(accepted.native_handle());
        newcomers[place] = AcceptedSocket{std::move(accepted), from_tcp_endpoint(peer)};
    };
    take(0, std::move(socket));
    std::error_code error;
    if (!acceptor.non_blocking()) acceptor.non_blocking(true, error);
    try {
        for (std::size_t place = 1; place < newcomers.size() && !error; ++place) {
            asio::ip::tcp::socket next = acceptor.accept(peer, error);
            if (!error) take(place, std::move(next));
        }
    } catch (const std::bad_alloc&) {
        return newcomers;
    }
    return newcomers;
}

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
        Newcomers newcomers = accept_more(self->acceptor_, std::move(socket), self->peer_);
        self->accept();  // first, because a lack of memory may interrupt the reports
        for (auto& newcomer : newcomers) {
            if (!newcomer || !self->acceptor_.is_open()) break;
            self->observer_.on_accepted(std::move(newcomer->socket), newcomer->from);
        }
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
