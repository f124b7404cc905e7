// Listener: accepts TCP streams until close().
//
// When the process has no file descriptor left, closes the waiting connections, so that their peers
// need not wait for a timeout. Lives on one strand. Reports nothing after close().
#pragma once

#include <chrono>
#include <memory>

#include "base/logger.hpp"
#include "net/strand.hpp"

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
        // If false, connections stay in the system's backlog, and the listener asks again in a
        // moment.
        virtual bool may_accept() { return true; }
        virtual void on_accepted(Socket socket, const SocketAddress& from) = 0;
    };

    // `bound` must be listening. `observer` must stay valid until close().
    Listener(Strand strand, Socket bound, Observer& observer, Logger log);

    void start() { wait(); }
    void close();

private:
    void wait();
    void on_ready(std::error_code error);
    bool may_accept();
    void pause(std::chrono::milliseconds time);
    void on_pause_over(std::error_code error);
    void on_error(const std::error_code& error);
    void refuse_waiting();
    void take_spare();

    const Strand strand_;
    Socket socket_;
    const std::unique_ptr<Timer> pause_timer_;
    Observer& observer_;
    Logger log_;
    AcceptBackoff backoff_;
    // The pending wait: for a connection, or for the end of a pause.
    StandingOperation waiting_;
    // Reserves a descriptor, which refuse_waiting() uses when the process has no other.
    Socket spare_;
};

}  // namespace memberlist::net
