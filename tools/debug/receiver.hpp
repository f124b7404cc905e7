// Receiver receives packets and streams on one address and never answers.
//
// It closes its own side of a stream after the first message. It keeps reading until a message is
// invalid, the peer closes the stream, or the peer has been silent for `silence_max`. It bounds the
// number of connections, the bytes per stream and the bytes of all streams. Single-threaded: all
// calls come from the thread that runs `io`.
#pragma once

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/ip/udp.hpp>
#include <functional>
#include <memory>

#include <asio/steady_timer.hpp>
#include <optional>
#include "dissect/arrival.hpp"
#include "memberlist/result.hpp"
#include "node_client/accept_loop.hpp"
#include "wire/limits.hpp"

namespace memberlist::tools {

class Receiver {
public:
    static constexpr std::size_t connections_max = 256;
    static constexpr std::size_t buffered_bytes_max = 128 * 1024 * 1024;
    static constexpr std::chrono::seconds silence_max{10};

    // Opens both sockets at `address`. Port 0 picks a port that is free for both. `io` must outlive
    // the receiver.
    static Result<std::unique_ptr<Receiver>> open(asio::io_context& io, const SocketAddress& address);

    // Calls `on_arrival` for each packet and for each message of a stream.
    void start(std::function<void(const Arrival&)> on_arrival);
    SocketAddress address() const;

private:
    class Connection;
    // The resources in use. The connections share ownership of it, because some of them live as
    // long as `io`, and so outlive the Receiver.
    struct Usage {
        std::size_t connections = 0;
        std::size_t buffered_bytes = 0;  // of all connections
    };

    explicit Receiver(asio::io_context& io) : io_(io), udp_(io), acceptor_(io) {}

    std::error_code bind(const SocketAddress& address);
    void receive();
    bool accept();

    asio::io_context& io_;
    asio::ip::udp::socket udp_;
    asio::ip::tcp::acceptor acceptor_;
    std::optional<AcceptLoop<asio::ip::tcp::acceptor, asio::steady_timer>> accepts_;
    std::function<void(const Arrival&)> on_arrival_;
    wire::Limits limits_;
    Bytes datagram_;
    asio::ip::udp::endpoint sender_;
    std::shared_ptr<Usage> usage_ = std::make_shared<Usage>();
};

}  // namespace memberlist::tools
