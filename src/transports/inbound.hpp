// Inbound: accepts connections on one port, and tells packets from streams.
//
// TransportLimits bounds the connections, their bytes and their time. Between two packets, a
// connection may be silent for any time, because Alertmanager would lose a packet if we closed it.
// Use it only on the thread that runs its executor.
#pragma once

#include <asio/generic/datagram_protocol.hpp>
#include <functional>
#include <list>

#include "memberlist/detail/standing_operation.hpp"
#include "transports/channel.hpp"
#include "transports/link.hpp"

namespace memberlist::transports {

class Inbound : public std::enable_shared_from_this<Inbound> {
public:
    struct Handlers {
        /// `from` has the connection's IP address, and the port that the frame names. Trusting the
        /// IP address in the frame would let anybody get past Config::allowed_sources.
        std::function<void(const SocketAddress& from, BytesView packet)> on_packet;
        /// Takes over the link, which has no deadline. `first`: what has arrived of the stream.
        std::function<void(const SocketAddress& from, std::shared_ptr<Link> link, Bytes first)> on_stream;
    };

    // Errors: `bind_failed`, and `invalid_argument` if TLS has no certificate.
    static Result<std::shared_ptr<Inbound>> open(const asio::any_io_executor& executor,
                                                 const SocketAddress& at, Channel channel, Handlers handlers);
    // Public only for std::make_shared(). Call open() instead.
    Inbound(const asio::any_io_executor& executor, Channel channel, Handlers handlers);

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

    std::error_code listen(const SocketAddress& at);
    void wait();
    void on_ready(std::error_code error);
    static asio::awaitable<void> serve(std::shared_ptr<Place> place);
    void admit(const std::shared_ptr<Link>& link, const SocketAddress& peer);
    void make_room(const SocketAddress& peer);
    bool take_frames(Connection& connection, Bytes& bytes, bool has_ended);
    void hold(Connection& connection, std::size_t bytes);
    void evict(Connection& connection, const char* limit);

    // The listening TCP socket. Asio only waits until it is readable, and we give it a datagram
    // type for that: on Windows, Asio waits on a stream socket with an empty read, which a
    // listening socket refuses.
    asio::generic::datagram_protocol::socket listening_;
    ClosedInChildren closed_in_children_;
    asio::steady_timer pause_{listening_.get_executor()};
    // The pending wait: for a connection, or for the end of a pause.
    detail::StandingOperation waiting_;
    const Channel channel_;
    const Handlers handlers_;
    SocketAddress address_;
    Connections connections_;
    std::size_t held_ = 0;  // bytes of incomplete frames, summed over all connections
};

}  // namespace memberlist::transports
