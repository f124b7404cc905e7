#include "transports/link.hpp"

#include <algorithm>
#include <asio/redirect_error.hpp>
#include <asio/use_awaitable.hpp>
#include <asio/write.hpp>
#include <cstring>

#include "transports/framing.hpp"
#include "transports/tls_contexts.hpp"
#include "transports/tls_stream.hpp"

namespace memberlist::transports {

using asio::ip::tcp;

Link::Link(const asio::any_io_executor& executor) : socket_(executor), deadline_(executor) {}

Link::~Link() { close_socket(); }

// Hands Asio a socket that we have created, because Asio's own open() and accept() do not set
// close-on-exec.
std::error_code Link::adopt(os::Socket socket, const tcp& protocol) {
    os::OwnedSocket owned(socket);
    std::error_code error;
    socket_.assign(protocol, socket, error);
    if (!error) closed_in_children_.set(owned.release());
    return error;
}

void Link::close_socket() {
    const NoForks no_forks;
    closed_in_children_.reset();
    std::error_code ignored;
    socket_.close(ignored);
}

std::error_code Link::accept(os::Socket listening, SocketAddress& peer) {
    const NoForks no_forks;
    sockaddr_storage address{};
    std::error_code error;
    const os::Socket socket = os::accept_socket(listening, address, error);
    if (error) return error;
    const tcp::endpoint endpoint = endpoint_of(address);
    peer = address_of(endpoint);
    return adopt(socket, endpoint.protocol());
}

std::error_code Link::open(const SocketAddress& to, const IpAddress& source) {
    const NoForks no_forks;
    const tcp protocol = endpoint_of(to).protocol();
    const os::Socket socket = os::open_socket(protocol.family(), SOCK_STREAM);
    std::error_code error = socket == os::no_socket ? os::last_socket_error() : adopt(socket, protocol);
    if (error) return error;
    os::expect_to_speak_first(socket_.native_handle());
    if (source.is_unspecified() || source.is_v4() != to.ip.is_v4()) return {};
    // Some sandboxes cannot delay the choice of the port. Skip the bind there and let the system
    // choose the source address, because binding each connection would use up the ports.
    if (os::delay_port_choice(socket_.native_handle())) return {};
    socket_.bind(endpoint_of({.ip = source, .port = 0, .scope_id = to.scope_id}), error);
    return error;
}

asio::awaitable<std::error_code> Link::dial(SocketAddress to, std::shared_ptr<Tls> tls, IpAddress source) {
    if (closed_by_) co_return *closed_by_;
    std::error_code error = open(to, source);
    if (error) co_return explained(error);
    const tcp::endpoint peer = endpoint_of(to);
    co_await socket_.async_connect(peer, asio::redirect_error(asio::use_awaitable, error));
    if (error || closed_by_ || !tls) co_return explained(error);
    co_return co_await shake_hands(std::move(tls), to);
}

asio::awaitable<std::error_code> Link::dial_stream(SocketAddress to, Route route) {
    const std::error_code error = co_await dial(to, route.tls);
    if (error || !route.framing) co_return error;
    const BytesView opening = stream_opening(*route.framing);
    if (!secure_) send_at_once();
    co_return co_await write(opening);
}

asio::awaitable<std::error_code> Link::accept_tls(std::shared_ptr<Tls> tls) {
    return shake_hands(std::move(tls), std::nullopt);
}

std::error_code Link::prepare_tls(const Tls& tls, const std::optional<SocketAddress>& dialed) {
    const TlsUse use;
    if (!use) return tls_has_ended();
    SSL* const connection = TlsContexts::of(tls).new_connection(dialed ? &dialed->ip : nullptr);
    if (connection == nullptr) return std::make_error_code(std::errc::not_enough_memory);
    secure_ = std::make_unique<TlsStream>(socket_, connection);
    if (dialed && !wants_ticket_ && SSL_set_num_tickets(connection, 0) != 1)
        return std::make_error_code(std::errc::protocol_error);
    if (dialed) TlsContexts::of(tls).offer_session(*connection, *dialed, std::chrono::steady_clock::now());
    return {};
}

asio::awaitable<std::error_code> Link::shake_hands(std::shared_ptr<Tls> tls,
                                                   std::optional<SocketAddress> dialed) {
    std::error_code error = prepare_tls(*tls, dialed);
    if (error) close(error);  // so that nothing can be written in plaintext
    if (error) co_return error;
    send_at_once();
    error = co_await secure_->shake_hands();
    error = explained(error);
    if (error) TlsContexts::of(*tls).on_failed_handshake(error);
    if (error && dialed) TlsContexts::of(*tls).forget_session(*dialed);
    // A node without TLS takes our TLS ClientHello for nonsense, and hangs up.
    const bool has_hung_up = error == Errc::stream_closed || error == std::errc::connection_reset;
    const bool was_silent = !secure_->has_heard_peer();
    co_return dialed&& has_hung_up&& was_silent ? make_error_code(TlsErrc::plaintext_peer) : error;
}

asio::awaitable<std::error_code> Link::read(Bytes& into) {
    // Start with a small buffer and grow it as data arrives, because most packets are small, and
    // many connections are idle for a long time.
    const std::size_t start = into.size();
    const std::size_t wanted = start == 0 ? into.capacity() : start;
    into.resize(start + std::clamp<std::size_t>(wanted, 4 * 1024, secure_ ? 16 * 1024 : 256 * 1024));
    const auto room = std::span(into).subspan(start);
    std::error_code error;
    std::size_t bytes = 0;
    if (secure_) {
        error = co_await secure_->read(room, bytes);
    } else {
        bytes = co_await socket_.async_read_some(asio::buffer(room.data(), room.size()),
                                                 asio::redirect_error(asio::use_awaitable, error));
    }
    into.resize(start + bytes);
    co_return explained(error);
}

asio::awaitable<std::error_code> Link::write(BytesView bytes) {
    const auto all = asio::buffer(bytes.data(), bytes.size());
    std::error_code error;
    if (secure_) {
        error = co_await secure_->write(bytes);
    } else {
        co_await asio::async_write(socket_, all, asio::redirect_error(asio::use_awaitable, error));
    }
    co_return explained(error);
}

asio::awaitable<std::error_code> Link::drain() {
    Bytes ignored;
    for (;; ignored.clear()) {
        const std::error_code error = co_await read(ignored);
        if (error) co_return error;
    }
}

std::error_code Link::explained(const std::error_code& error) const {
    if (closed_by_) return *closed_by_;
    if (!error) return {};
    if (error == asio::error::eof) return Errc::stream_closed;
    if (error.category() == asio::error::get_system_category()) return os::socket_error(error.value());
    return error;
}

void Link::end_writing() {
    std::error_code ignored;  // the next read reports a broken connection
    socket_.shutdown(tcp::socket::shutdown_send, ignored);
}

void Link::close(std::error_code why) {
    if (closed_by_) return;
    closed_by_ = why;
    close_socket();
    never_expire();
}

void Link::expire_after(Duration time) {
    if (closed_by_) return;
    deadline_.expires_after(time);
    deadline_.async_wait([weak = weak_from_this()](std::error_code) {
        const auto link = weak.lock();
        if (link && link->deadline_.expiry() <= std::chrono::steady_clock::now())
            link->close(std::make_error_code(std::errc::timed_out));
    });
}

void Link::never_expire() { deadline_.expires_at(asio::steady_timer::time_point::max()); }

// Errors are ignored: setting a socket option fails only if the connection is broken, which the
// next read reports.
void Link::keep_alive() {
    std::error_code ignored;
    socket_.set_option(asio::socket_base::keep_alive(true), ignored);
}

std::error_code Link::limit_unacknowledged(Duration time) {
    const Duration limit = std::min<Duration>(time, std::chrono::hours(1));
    return os::limit_unacknowledged(socket_.native_handle(),
                                    std::chrono::ceil<std::chrono::milliseconds>(limit));
}

void Link::send_with_end() { os::fill_segments(socket_.native_handle()); }

void Link::send_at_once() {
    std::error_code ignored;
    socket_.set_option(tcp::no_delay(true), ignored);
}

void Link::keep_session(const Tls& tls, const SocketAddress& server) const {
    const TlsUse use;
    if (use)
        TlsContexts::of(tls).keep_session(secure_->connection(), server, std::chrono::steady_clock::now());
}

bool Link::is_connected() const {
    std::error_code error;
    socket_.remote_endpoint(error);
    return !error;
}

SocketAddress Link::own_address() const {
    std::error_code ignored;
    return address_of(socket_.local_endpoint(ignored));
}

tcp::endpoint endpoint_of(const SocketAddress& address) {
    asio::ip::address_v6::bytes_type bytes{};
    std::ranges::copy(address.ip.mapped_bytes(), bytes.begin());
    const asio::ip::address_v6 mapped(bytes, address.scope_id);
    if (!address.ip.is_v4()) return {mapped, address.port};
    return {asio::ip::make_address_v4(asio::ip::v4_mapped, mapped), address.port};
}

tcp::endpoint endpoint_of(const sockaddr_storage& address) {
    tcp::endpoint endpoint;
    std::memcpy(endpoint.data(), &address, endpoint.capacity());
    return endpoint;
}

SocketAddress address_of(const tcp::endpoint& endpoint) {
    const asio::ip::address ip = endpoint.address();
    const auto bytes = ip.is_v4() ? IpAddress::from_bytes(ip.to_v4().to_bytes())
                                  : IpAddress::from_bytes(ip.to_v6().to_bytes());
    return {.ip = bytes.value_or(IpAddress()),
            .port = endpoint.port(),
            .scope_id = ip.is_v4() ? 0 : static_cast<std::uint32_t>(ip.to_v6().scope_id())};
}

}  // namespace memberlist::transports
