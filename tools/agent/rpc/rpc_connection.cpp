#include "agent/rpc/rpc_connection.hpp"

#include <sys/socket.h>
#include <sys/time.h>

#include <array>
#include <cerrno>
#include <new>
#include <utility>

#include "agent/system/error_output.hpp"
#include "agent/system/unix_flavors.hpp"

namespace memberlist::agent {

namespace {

// Time for a client to identify itself, so that idle connections do not take up all places.
constexpr std::chrono::seconds handshake_limit{5};
// Time to send the last answers before the connection closes.
constexpr std::chrono::seconds farewell_limit{2};
constexpr std::size_t bytes_at_once = 16 * 1024;

}  // namespace

RpcConnection::RpcConnection(rpc::Socket socket, RpcAgent& agent)
    : socket_(std::move(socket)), session_(agent, output_) {
    set_options();
    writer_ = std::jthread([this] { write(); });
    try {
        reader_ = std::jthread([this] { read(); });
    } catch (...) {
        disconnect();  // or else the writer would never end
        throw;
    }
}

RpcConnection::~RpcConnection() {
    disconnect();
    reader_.join();
    writer_.join();
    if (const std::size_t dropped = output_->dropped(); dropped > 0)
        complain("a client of --rpc did not read " + std::to_string(dropped) + " records; they were dropped");
}

void RpcConnection::disconnect() {
    is_disconnected_ = true;
    output_->close();
    const std::lock_guard lock(mutex_);
    if (!is_over()) socket_.wake();
}

void RpcConnection::read() {
    try {
        std::array<std::uint8_t, 4'096> buffer{};
        const auto deadline = std::chrono::steady_clock::now() + handshake_limit;
        for (;;) {
            if (!session_.is_accepted() && std::chrono::steady_clock::now() >= deadline) {
                complain("a client of --rpc was disconnected: it has " +
                         std::to_string(handshake_limit.count()) + " s for the handshake and the key");
                break;
            }
            const ssize_t bytes = ::recv(socket_.descriptor(), buffer.data(), buffer.size(), 0);
            if (bytes < 0 && (errno == EINTR || errno == EAGAIN)) continue;
            if (bytes <= 0 || !session_.receive(BytesView(buffer).first(static_cast<std::size_t>(bytes))))
                break;
        }
    } catch (const std::bad_alloc&) {
        complain("out of memory; a client of --rpc was disconnected");
    }
    output_->close();
    session_.end();
    output_->finish(std::chrono::steady_clock::now() + farewell_limit);
    socket_.wake();  // or else the writer would wait for ever for a client that does not read
    end_thread();
}

void RpcConnection::write() {
    try {
        send_all();
    } catch (const std::bad_alloc&) {
        complain("out of memory; a client of --rpc was disconnected");
        output_->close();
    }
    socket_.wake();
    end_thread();
}

void RpcConnection::send_all() {
    bool is_reading = true;
    bool has_complained = false;
    while (auto messages = output_->take()) {
        // Sent together, because a system call costs as much as an event.
        while (messages->size() < bytes_at_once) {
            const auto more = output_->take_waiting();
            if (!more) break;
            append(*messages, *more);
        }
        is_reading = is_reading && socket_.send(*messages);
        if (!is_reading) output_->close();
        if (output_->dropped() > 0 && !std::exchange(has_complained, true))
            complain("a client of --rpc reads too slowly; records beyond a queue of 1 MiB are dropped");
    }
}

// The last one closes the socket. Otherwise the system would go on receiving until the next client
// comes.
void RpcConnection::end_thread() {
    const std::lock_guard lock(mutex_);
    if (--running_threads_ == 0) socket_.close();
}

void RpcConnection::set_options() const {
    const timeval limit{.tv_sec = handshake_limit.count(), .tv_usec = 0};
    ::setsockopt(socket_.descriptor(), SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    watch_client(socket_.descriptor());
}

}  // namespace memberlist::agent
