#include "net/stream_connection.hpp"

#include "os/raw_address.hpp"

namespace memberlist::net {

namespace {

// Limits how long a fast sender can occupy the strand.
constexpr int reads_per_turn = 4;

}  // namespace

StreamConnection::StreamConnection(StreamId id, Strand strand, Socket socket,
                                   std::span<std::uint8_t> read_buffer, LingeringSockets& lingering,
                                   Observer& observer)
    : id_(id),
      strand_(std::move(strand)),
      socket_(std::move(socket)),
      read_buffer_(read_buffer),
      lingering_(lingering),
      observer_(observer) {}

// Returns a handler that calls `function`, unless the stream is closed or aborted by then.
template <auto function>
WaitHandler StreamConnection::while_open() {
    return calling<&StreamConnection::call_if_open<function>>(shared_from_this());
}

template <auto function>
void StreamConnection::call_if_open(const std::error_code& error) {
    if (!is_closed_) std::invoke(function, *this, error);
}

void StreamConnection::dial(const SocketAddress& to) {
    is_one_way_ = true;
    std::error_code error;
    open_and_connect(to, error);
    if (error) close_soon(error);
}

void StreamConnection::open_and_connect(const SocketAddress& to, std::error_code& error) {
    const int family = os::address_family(to.ip);
    socket_ = strand_.open(family, Socket::Kind::stream, error);
    if (error) {  // probably for lack of descriptors
        lingering_.close_all();
        socket_ = strand_.open(family, Socket::Kind::stream, error);
    }
    if (!error) socket_.connect(to, while_open<&StreamConnection::on_connect>());
}

void StreamConnection::on_connect(const std::error_code& error) {
    if (error) return close(error);
    start_accepted();
    observer_.on_connected(id_);
}

void StreamConnection::start_accepted() {
    os::set_option(socket_.handle(), IPPROTO_TCP, TCP_NODELAY, 1);
    wait_for_data();
}

void StreamConnection::wait_for_data() {
    socket_.wait_until_readable(while_open<&StreamConnection::take_data>());
}

// Ignores an error of the wait, because the read below then fails and reports the cause.
void StreamConnection::take_data(const std::error_code&) {
    for (int i = 0; i < reads_per_turn && !is_finishing_; ++i) {
        if (!observer_.may_read(id_)) return;
        const std::ptrdiff_t size = os::receive_some(socket_.handle(), read_buffer_);
        if (size == 0) return observer_.on_end(id_);
        if (size < 0) {
            const std::error_code error = os::last_socket_error();
            if (error == std::errc::operation_would_block) break;
            return close(error);
        }
        is_one_way_ = false;
        observer_.on_data(id_, BytesView(read_buffer_).first(static_cast<std::size_t>(size)));
        if (is_closed_) return;
        if (static_cast<std::size_t>(size) < read_buffer_.size()) break;  // no more data waits
    }
    if (!is_finishing_) wait_for_data();
}

void StreamConnection::write(Bytes data) {
    unsent_.push_back(std::move(data));
    if (unsent_.size() == 1) write_next();
}

// Tries a direct send first, because the system usually takes all bytes in one call. Asio would
// make one call for each 64 KiB, with a turn of its event loop after each.
void StreamConnection::write_next() {
    // Without a socket, the dial has failed, and close_soon() reports that.
    for (; socket_.is_open() && !unsent_.empty(); forget_sent()) {
        const BytesView data = unsent_.front();
        const std::ptrdiff_t sent = os::send_some(socket_.handle(), data);
        if (sent < 0) {
            const std::error_code error = os::last_socket_error();
            if (error != std::errc::operation_would_block) return close_soon(error);
        }
        const BytesView rest = data.subspan(sent < 0 ? 0 : static_cast<std::size_t>(sent));
        if (!rest.empty()) return socket_.write(rest, while_open<&StreamConnection::on_written>());
    }
}

void StreamConnection::forget_sent() {
    observer_.reuse(unsent_.front());
    unsent_.pop_front();
}

void StreamConnection::on_written(const std::error_code& error) {
    if (error) return close(error);
    forget_sent();
    write_next();
    if (is_finishing_ && unsent_.empty()) close({});
}

void StreamConnection::finish(std::optional<Duration> wanted_for) {
    is_finishing_ = true;
    if (wanted_for) wanted_until_ = std::chrono::steady_clock::now() + *wanted_for;
    if (unsent_.empty()) close_soon({});
}

void StreamConnection::close_soon(std::error_code reason) {
    strand_.post({.command = [self = shared_from_this(), reason](std::error_code) {
        self->call_if_open<&StreamConnection::close>(reason);
    }});
}

void StreamConnection::close(const std::error_code& reason) {
    if (!reason && is_one_way_ && socket_.is_open()) {
        is_closed_ = true;
        socket_.cancel();
        lingering_.add(std::move(socket_), wanted_until_);
    } else {
        if (!reason) os::end_writing(socket_.handle());
        abort();
    }
    observer_.on_closed(id_, reason);
}

void StreamConnection::abort() {
    is_closed_ = true;
    socket_.close();
}

}  // namespace memberlist::net
