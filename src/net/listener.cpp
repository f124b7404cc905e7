#include "net/listener.hpp"

#include <algorithm>
#include <array>
#include <new>
#include <optional>

namespace memberlist::net {

namespace {

constexpr std::chrono::milliseconds pause_min{5};
constexpr std::chrono::milliseconds pause_max{1000};
constexpr std::chrono::milliseconds pause_of_observer{2};

// Limits how long refusing connections can occupy the strand.
constexpr int refused_per_turn = 256;

struct AcceptedSocket {
    Socket socket;
    SocketAddress from;
};

// The connections that one call of accept_some() accepts. A slow handler may run between two calls,
// so with only one connection per call, an overload would queue up in the system's backlog, where
// nothing is refused and TCP pings wait, too. With many more than 8, one source would reach its
// limit of streams before its first stream is read.
using Newcomers = std::array<std::optional<AcceptedSocket>, 8>;

// Accepts the waiting connections, as many as fit. Sets `error` if accepting failed for another
// reason than that no connection waits.
Newcomers accept_some(const Strand& strand, const Socket& listening, std::error_code& error) {
    Newcomers newcomers;
    try {
        for (auto& newcomer : newcomers) {
            SocketAddress from;
            Socket socket = strand.accept(listening, from, error);
            if (error) break;
            newcomer = AcceptedSocket{std::move(socket), from};
        }
    } catch (const std::bad_alloc&) {  // only the connection being accepted is lost
        return newcomers;
    }
    if (error == std::errc::operation_would_block) error = {};
    return newcomers;
}

}  // namespace

std::chrono::milliseconds AcceptBackoff::next() {
    pause_ = std::clamp(pause_ * 2, pause_min, pause_max);
    return pause_;
}

Listener::Listener(Strand strand, Socket bound, Observer& observer, Logger log)
    : strand_(std::move(strand)),
      socket_(std::move(bound)),
      pause_timer_(strand_.make_timer()),
      observer_(observer),
      log_(std::move(log)) {
    take_spare();
}

// Opens the spare socket, whose descriptor refuse_waiting() uses. Has no effect if the process has
// no descriptor left.
void Listener::take_spare() {
    std::error_code ignored;
    spare_ = strand_.open(os::local_address(socket_.handle()).ss_family, Socket::Kind::stream, ignored);
}

void Listener::wait() {
    socket_.wait_until_readable(calling<&Listener::on_ready>(shared_from_this()), &waiting_);
}

void Listener::on_ready(std::error_code error) {
    if (!socket_.is_open()) return;
    if (error) return on_error(error);
    if (!may_accept()) return pause(pause_of_observer);
    Newcomers newcomers = accept_some(strand_, socket_, error);
    // If some connections were accepted before the error, report them, and leave the error to the
    // next call of on_ready().
    if (error && !newcomers.front()) return on_error(error);
    backoff_ = {};
    // Wait again before reporting, because a std::bad_alloc may interrupt the loop below.
    wait();
    for (auto& newcomer : newcomers) {
        if (!newcomer || !socket_.is_open()) break;
        observer_.on_accepted(std::move(newcomer->socket), newcomer->from);
    }
}

void Listener::on_error(const std::error_code& error) {
    // Start the timer first, because a std::bad_alloc may interrupt the rest of this function.
    pause(backoff_.next());
    if (error == std::errc::too_many_files_open) refuse_waiting();
    log_.error("Error accepting TCP connection: {error}", {{"error", error}});
}

// A std::bad_alloc must not escape, because no wait is pending at this point.
bool Listener::may_accept() try { return observer_.may_accept(); } catch (const std::bad_alloc&) {
    return false;
}

void Listener::pause(std::chrono::milliseconds time) {
    pause_timer_->wait_until(std::chrono::steady_clock::now() + time,
                             calling<&Listener::on_pause_over>(shared_from_this()), &waiting_);
}

void Listener::on_pause_over(std::error_code) {
    if (socket_.is_open()) wait();
}

// The process has no descriptor left. Frees the spare one to accept and close the waiting
// connections, so that their peers need not wait for a timeout. Go leaves them waiting.
void Listener::refuse_waiting() {
    spare_.close();
    std::error_code error;
    for (int i = 0; i < refused_per_turn && !error; ++i) {
        sockaddr_storage peer{};
        const NoForks no_forks;
        const os::OwnedSocket refused(os::accept_socket(socket_.handle(), peer, error));
    }
    take_spare();
}

void Listener::close() {
    socket_.close();
    spare_.close();
    pause_timer_->cancel();
}

}  // namespace memberlist::net
