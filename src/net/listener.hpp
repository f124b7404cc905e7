// Listener: accepts TCP streams until close().
//
// When the process has no file descriptor left, closes the waiting connections, so that their peers
// need not wait for a timeout. Lives on one strand. Reports nothing after close().
#pragma once

#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <memory>

#include "base/logger.hpp"
#include "base/standing_operation.hpp"

namespace memberlist::net {

// The pauses after failed accepts (Go: net_transport.go tcpListen). Without them, running out of
// file descriptors would turn the accept loop into a busy loop.
class AcceptBackoff {
public:
    // Returns the pause after one more failure: 5 ms at first, then twice as long, up to a second.
    std::chrono::milliseconds next();

private:
    std::chrono::milliseconds pause_{0};
};

class Listener : public std::enable_shared_from_this<Listener> {
public:
    struct Observer {
        virtual ~Observer() = default;
        virtual void on_accepted(asio::ip::tcp::socket socket, const SocketAddress& from) = 0;
    };

    // `bound` must be listening. `observer` must stay valid until close().
    Listener(asio::ip::tcp::acceptor bound, Observer& observer, Logger log);

    void start() { accept(); }
    void close();
    asio::any_io_executor get_executor() { return acceptor_.get_executor(); }

private:
    void accept();
    void on_error(const std::error_code& error);
    void refuse_waiting();
    void take_spare();

    asio::ip::tcp::acceptor acceptor_;
    asio::steady_timer pause_timer_;
    Observer& observer_;
    Logger log_;
    AcceptBackoff backoff_;
    asio::ip::tcp::endpoint peer_;
    StandingOperation accepting_;
    StandingOperation pausing_;
    asio::ip::tcp::socket spare_;  // a descriptor to free when there is no other
};

}  // namespace memberlist::net
