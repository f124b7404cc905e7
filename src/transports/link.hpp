// Link: one TCP connection, with or without TLS, and with a deadline.
//
// System errors compare equal to std::errc. The caller of a coroutine keeps the link, and the bytes
// that it passes, alive until it returns. One read and one write may run at a time. Use a Link only
// on the thread that runs its executor.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>
#include <memory>
#include <optional>

#include "base/fork.hpp"
#include "os/sockets.hpp"
#include "transports/route.hpp"

namespace memberlist::transports {

class TlsStream;

class Link : public std::enable_shared_from_this<Link> {
public:
    explicit Link(const asio::any_io_executor& executor);
    ~Link();
    Link(const Link&) = delete;
    Link& operator=(const Link&) = delete;

    // Takes the next connection of a non-blocking socket, and never waits; see os::accept_socket().
    std::error_code accept(os::Socket listening, SocketAddress& peer);
    // Takes a socket, and closes it if that fails.
    std::error_code adopt(os::Socket socket, const asio::ip::tcp& protocol);
    // Connects, with a TLS handshake unless `tls` is null. If `source` is unspecified, the system
    // chooses the local address.
    asio::awaitable<std::error_code> dial(SocketAddress to, std::shared_ptr<Tls> tls, IpAddress source = {});
    // Like dial(), followed by the opening of a stream, if the route has one.
    asio::awaitable<std::error_code> dial_stream(SocketAddress to, Route route);
    // The handshake of an accepted connection.
    asio::awaitable<std::error_code> accept_tls(std::shared_ptr<Tls> tls);

    // Appends at least one byte. Fails with Errc::stream_closed if the peer has stopped sending.
    asio::awaitable<std::error_code> read(Bytes& into);
    // Writes all of `bytes`. With TLS, they end a TLS record, because Alertmanager discards
    // whatever follows a frame in the same record.
    asio::awaitable<std::error_code> write(BytesView bytes);
    // Reads and discards until the connection ends, and returns the error that ended it.
    asio::awaitable<std::error_code> drain();

    // Holds back the last bytes written until end_writing(), so that they travel with TCP's FIN.
    void send_with_end();
    // Shuts down our direction of TCP. We send no TLS close_notify: Go, like us, accepts an end
    // between two records instead, and each framing shows whether its content is whole.
    void end_writing();
    // Pending and later operations fail with `why`. Only the first call counts.
    void close(std::error_code why = Errc::operation_canceled);
    bool is_closed() const { return closed_by_.has_value(); }
    // Closes the link with std::errc::timed_out after this time, unless called again.
    void expire_after(Duration time);
    void never_expire();
    // Lets the system find out if the peer of a silent connection is gone.
    void keep_alive();
    // Lets the system break the connection if what was written is not acknowledged in this time.
    std::error_code limit_unacknowledged(Duration time);

    // Asks the server for a TLS session ticket. Call this before dial(), and only if drain() will
    // follow: a ticket that meets a closed socket resets the connection, and what is not sent yet
    // is lost. Go's server sends a ticket even without being asked.
    void ask_for_ticket() { wants_ticket_ = true; }
    // After drain(): lets later connections to `server` resume this one's TLS session.
    void keep_session(const Tls& tls, const SocketAddress& server) const;

    // Whether TCP has connected; the TLS handshake may still be under way.
    bool is_connected() const;
    bool has_tls() const { return secure_ != nullptr; }
    SocketAddress own_address() const;

private:
    std::error_code prepare_tls(const Tls& tls, const std::optional<SocketAddress>& dialed);
    asio::awaitable<std::error_code> shake_hands(std::shared_ptr<Tls> tls,
                                                 std::optional<SocketAddress> dialed);
    std::error_code explained(const std::error_code& error) const;
    std::error_code open(const SocketAddress& to, const IpAddress& source);
    void close_socket();
    void send_at_once();

    asio::ip::tcp::socket socket_;
    ClosedInChildren closed_in_children_;
    asio::steady_timer deadline_;
    std::unique_ptr<TlsStream> secure_;  // null without TLS
    std::optional<std::error_code> closed_by_;
    bool wants_ticket_ = false;
};

asio::ip::tcp::endpoint endpoint_of(const SocketAddress& address);
asio::ip::tcp::endpoint endpoint_of(const sockaddr_storage& address);
SocketAddress address_of(const asio::ip::tcp::endpoint& endpoint);

}  // namespace memberlist::transports
