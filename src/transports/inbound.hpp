// Inbound: accepts connections on one port, and tells packets from streams.
//
// TransportLimits bounds the connections, their bytes and their time. Between two packets, a
// connection may be silent for any time, because Alertmanager would lose a packet if we closed it.
// For the thread that runs its executor.
#pragma once

#include <functional>
#include <list>

#include "base/standing_operation.hpp"
#include "transports/channel.hpp"
#include "transports/link.hpp"

namespace memberlist::transports {

class Inbound : public std::enable_shared_from_this<Inbound> {
public:
    struct Handlers {
        /// `from` has the connection's IP address, and the port that the frame names. The frame's
        /// address would let anybody get past Config::allowed_sources.
        std::function<void(const SocketAddress& from, BytesView packet)> on_packet;
        /// Takes over the link, which has no deadline. `first`: what has arrived of the stream.
        std::function<void(const SocketAddress& from, std::shared_ptr<Link> link, Bytes first)> on_stream;
    };

    // Errors: `bind_failed`, and `invalid_argument` if TLS has no certificate.
    static Result<std::shared_ptr<Inbound>> open(const asio::any_io_executor& executor,
                                                 const SocketAddress& at, Channel channel, Handlers handlers);
    // Use open().
    Inbound(asio::ip::tcp::acceptor acceptor, Channel channel, Handlers handlers);

    const SocketAddress& address() const { return address_; }
    // Closes the port and the connections. No handler is called afterwards.
    void close();

private:
    struct Connection {
        std::shared_ptr<Link> link;
        SocketAddress peer;
        std::size_t held = 0;
        bool has_delivered = false;
    };
    using Connections = std::list<Connection>;  // oldest first
    class Place;

    void accept();
    void on_accept(const std::error_code& error, asio::ip::tcp::socket socket);
    static asio::awaitable<void> serve(std::shared_ptr<Place> place);
    void admit(asio::ip::tcp::socket socket, const SocketAddress& peer);
    void make_room(const SocketAddress& peer);
    bool take_frames(Connection& connection, Bytes& bytes, bool has_ended);
    void hold(Connection& connection, std::size_t bytes);
    void evict(Connection& connection, const char* limit);

    asio::ip::tcp::acceptor acceptor_;
    asio::steady_timer pause_{acceptor_.get_executor()};
    asio::ip::tcp::endpoint newcomer_;
    StandingOperation accepting_;  // or pausing
    const Channel channel_;
    const Handlers handlers_;
    const SocketAddress address_;
    Connections connections_;
    std::size_t held_ = 0;  // by all connections
};

}  // namespace memberlist::transports
