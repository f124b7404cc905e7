#include "agent/rpc/rpc_connection.hpp"

#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <asio/post.hpp>
#include <cerrno>
#include <new>
#include <utility>

#include "agent/system/error_output.hpp"
#include "agent/system/unix_flavors.hpp"
#include "os/sockets.hpp"

namespace memberlist::agent {

namespace {

// Time for a client to identify itself, so that idle connections do not take up all client slots.
constexpr std::chrono::seconds handshake_limit{5};
// Time to send the last answers before the connection closes.
constexpr std::chrono::seconds farewell_limit{2};

}  // namespace

RpcConnection::RpcConnection(asio::io_context& io, asio::ip::tcp::socket socket, RpcAgent& agent,
                             OnOver on_over)
    : io_(io), socket_(std::move(socket)), on_over_(std::move(on_over)), session_(agent, output_) {
    watch_client(descriptor_);
}

RpcConnection::~RpcConnection() {
    disconnect();
    if (reader_.joinable()) reader_.join();
    if (const std::size_t dropped = output_->dropped(); dropped > 0)
        complain("a client of --rpc did not read " + std::to_string(dropped) + " records; they were dropped");
}

// Returns a completion handler that calls `step` and then advance(), unless this object has been
// destroyed.
template <class Step>
auto RpcConnection::then(Step step) {
    return [step, weak = weak_from_this()](auto... results) {
        const auto self = weak.lock();
        if (!self) return;
        step(results...);
        self->advance();
    };
}

// Makes the event loop call advance(). May be called from any thread.
void RpcConnection::wake() noexcept {
    try {
        if (!is_woken_.exchange(true)) asio::post(io_, then([this] { is_woken_ = false; }));
    } catch (const std::bad_alloc&) {
        is_woken_ = false;
        // Unlike post(), stop() does not allocate. The server then restarts the loop and calls
        // advance().
        io_.stop();
    }
}

void RpcConnection::advance() {
    write();
    if (is_reading_) return;
    if (reader_.joinable()) reader_.join();
    if (has_session_ended_) return has_sent_all_ ? on_over_(*this) : watch_time(Limit::farewell);
    watch_time(Limit::handshake);
    if (awaits_request_) return;
    socket_.async_wait(asio::socket_base::wait_read, then([this](std::error_code) { start_reader(); }));
    awaits_request_ = true;
}

void RpcConnection::disconnect() {
    is_disconnected_ = true;
    output_->close();
    os::interrupt(descriptor_);
}

void RpcConnection::watch_time(Limit limit) {
    if (limit_ == limit) return;
    timer_.expires_after(limit == Limit::handshake ? handshake_limit : farewell_limit);
    timer_.async_wait(then([this, limit](std::error_code canceled) {
        if (canceled || (limit == Limit::handshake && session_.is_accepted())) return;
        disconnect();
        if (limit == Limit::handshake)
            complain("a client of --rpc was disconnected: it has " + std::to_string(handshake_limit.count()) +
                     " s for the handshake and the key");
    }));
    limit_ = limit;
}

void RpcConnection::start_reader() {
    awaits_request_ = false;
    is_reading_ = true;
    try {
        reader_ = std::jthread([this] {
            if (!read_until_quiet()) end_session();
            is_reading_ = false;
            wake();
        });
    } catch (const std::exception& error) {
        is_reading_ = false;
        end_session();
        complain("cannot start a thread for a client of --rpc: " + std::string(error.what()));
    }
}

// Reads and handles requests until the client pauses. Returns false if the connection is to be
// closed.
bool RpcConnection::read_until_quiet() try {
    // Wait this long for more input, so that a busy client keeps its thread.
    constexpr int quiet_milliseconds = 250;
    std::array<std::uint8_t, 4'096> buffer{};
    for (pollfd input{.fd = descriptor_, .events = POLLIN, .revents = 0};
         ::poll(&input, 1, quiet_milliseconds) > 0;) {
        const ssize_t bytes = ::recv(descriptor_, buffer.data(), buffer.size(), MSG_DONTWAIT);
        if (bytes <= 0) return bytes < 0 && (errno == EINTR || errno == EAGAIN);
        if (!session_.receive(BytesView(buffer).first(static_cast<std::size_t>(bytes)))) return false;
    }
    return true;
} catch (const std::bad_alloc&) {
    complain("out of memory; a client of --rpc was disconnected");
    return false;
}

void RpcConnection::end_session() {
    output_->close();
    session_.end();
    has_session_ended_ = true;
}

void RpcConnection::write() {
    if (is_writing_ || has_sent_all_) return;
    // Check for closing before collecting messages, or else a message that is queued just before
    // the close could be missed.
    const bool is_closed = output_->is_closed();
    if (unsent_.empty()) collect_messages();
    if (unsent_.empty()) {
        has_sent_all_ = is_closed;
        if (is_closed) disconnect();
        return;
    }
    socket_.async_write_some(asio::buffer(unsent_.data(), unsent_.size()),
                             then([this](std::error_code error, std::size_t bytes) {
                                 is_writing_ = false;
                                 unsent_ = unsent_.subspan(bytes);
                                 has_sent_all_ = static_cast<bool>(error);
                                 if (error) disconnect();
                             }));
    is_writing_ = true;
}

// Gathers the waiting messages into one buffer, because a system call costs as much as handling an
// event.
void RpcConnection::collect_messages() try {
    constexpr std::size_t bytes_at_once = 16 * 1024;
    messages_ = output_->take_waiting().value_or(Bytes());
    while (!messages_.empty() && messages_.size() < bytes_at_once) {
        const auto more = output_->take_waiting();
        if (!more) break;
        append(messages_, *more);
    }
    unsent_ = messages_;
    if (output_->dropped() > 0 && !std::exchange(has_complained_, true))
        complain("a client of --rpc reads too slowly; records beyond a queue of 1 MiB are dropped");
} catch (const std::bad_alloc&) {
    disconnect();
    complain("out of memory; a client of --rpc was disconnected");
}

}  // namespace memberlist::agent
