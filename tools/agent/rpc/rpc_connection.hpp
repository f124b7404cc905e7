// RpcConnection: the socket of one client of the RPC, on the server's event loop.
//
// Commands block, so a client has a thread while it sends requests. A client that is idle, or only
// follows streams, has none. All calls come from the loop, except those of session().
#pragma once

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>
#include <atomic>
#include <functional>
#include <memory>
#include <thread>

#include "agent/rpc/rpc_session.hpp"

namespace memberlist::agent {

class RpcConnection : public std::enable_shared_from_this<RpcConnection> {
public:
    using OnOver = std::function<void(const RpcConnection&)>;

    // `io` and `agent` outlive this object. `on_over` is called when the client has gone and its
    // command has ended.
    RpcConnection(asio::io_context& io, asio::ip::tcp::socket socket, RpcAgent& agent, OnOver on_over);
    // Disconnects the client, and waits for its command.
    ~RpcConnection();
    RpcConnection(const RpcConnection&) = delete;
    RpcConnection& operator=(const RpcConnection&) = delete;

    // Starts the reads, writes and timers that are due. Call it once after construction, and
    // whenever `io` has stopped or thrown.
    void advance();
    // Accepts no more requests, and sends what is queued.
    void close() { output_->close(); }
    bool has_sent_all() const { return has_sent_all_; }
    // Disconnects the client. Does not wait for its command.
    void disconnect();
    bool is_disconnected() const { return is_disconnected_; }
    RpcSession& session() { return session_; }

private:
    enum class Limit : std::uint8_t { none, handshake, farewell };

    template <class Step>
    auto then(Step step);
    void wake() noexcept;
    void watch_time(Limit limit);
    void start_reader();
    bool read_until_quiet();
    void end_session();
    void write();
    void collect_messages();

    // All streams and queries of a client share one queue. This limit is high, so the queue usually
    // reaches its limit on bytes first.
    static constexpr std::size_t queued_records_max = 16'384;

    asio::io_context& io_;
    asio::ip::tcp::socket socket_;
    const int descriptor_ = socket_.native_handle();  // The raw socket, for the reader thread.
    asio::steady_timer timer_{io_};
    const OnOver on_over_;
    const std::shared_ptr<ClientOutput> output_ =
        std::make_shared<ClientOutput>(ClientOutput::usual_patience, queued_records_max, [this] { wake(); });
    RpcSession session_;
    Bytes messages_;
    BytesView unsent_;           // The part of `messages_` that is not sent yet.
    Limit limit_ = Limit::none;  // The time limit for which `timer_` was last set.
    bool awaits_request_ = false;
    bool is_writing_ = false;
    bool has_sent_all_ = false;
    bool has_complained_ = false;
    bool is_disconnected_ = false;
    std::atomic<bool> is_woken_{false};
    std::atomic<bool> is_reading_{false};
    std::atomic<bool> has_session_ended_{false};
    std::jthread reader_;
};

}  // namespace memberlist::agent
