// Outbound: sends packets over connections.
//
// Each peer has a queue and connections of its own, so one that is slow delays no other. If a
// connection fails, the packets that wait for that peer are dropped, as a network would drop them.
// All functions except post() must be called on the thread that runs the executor.
#pragma once

#include <atomic>
#include <deque>
#include <list>
#include <map>

#include "transports/channel.hpp"
#include "transports/link.hpp"

namespace memberlist::transports {

// A packet that packet_frame() has encoded for the wire. Its bytes count once toward the limits,
// however many peers it is queued for.
struct SharedFrame {
    explicit SharedFrame(Bytes bytes_) : bytes(std::move(bytes_)) {}

    const Bytes bytes;
    std::size_t holders = 0;  // how many queue entries and writers hold this frame
};

class Outbound : public std::enable_shared_from_this<Outbound> {
public:
    Outbound(asio::any_io_executor executor, Channel channel)
        : executor_(std::move(executor)), channel_(std::move(channel)), last_call_(executor_) {}

    // `frame` comes from packet_frame().
    void send(const SocketAddress& to, Bytes frame) {
        send(to, std::make_shared<SharedFrame>(std::move(frame)));
    }
    void send(const SocketAddress& to, const std::shared_ptr<SharedFrame>& frame);
    // Like send(), but may be called on any thread. Returns std::errc::no_buffer_space if too many
    // bytes already wait for the executor.
    std::error_code post(const SocketAddress& to, std::shared_ptr<SharedFrame> frame);
    // Drops what waits, and closes the connections. Nothing is reported afterwards.
    void close();
    // Closes when all is sent, or after this time.
    void close_within(Duration time);

private:
    struct Peer {
        std::deque<std::shared_ptr<SharedFrame>> waiting;
        std::size_t held = 0;  // bytes that wait or are being sent
        std::size_t writers = 0;
        // The connection that stays open between packets. Only Alertmanager's framing uses one.
        std::shared_ptr<Link> lasting;
    };
    class Writer;

    static asio::awaitable<void> write_all(std::shared_ptr<Writer> writer);
    asio::awaitable<std::error_code> write_alone(SocketAddress to, BytesView frame);
    asio::awaitable<std::error_code> write_lasting(SocketAddress to, Peer& peer, BytesView frame);
    static asio::awaitable<void> await_end(std::shared_ptr<Outbound> self, SocketAddress to,
                                           std::shared_ptr<Link> link);
    std::shared_ptr<Link> new_link();
    void release(Peer& peer, SharedFrame& frame);
    bool is_idle() const { return held_ == 0 && posted_ == 0; }
    void forget_if_idle(const SocketAddress& address);

    const asio::any_io_executor executor_;
    const Channel channel_;
    std::map<SocketAddress, Peer> peers_;
    std::list<std::weak_ptr<Link>> links_;  // oldest first; some have expired
    std::size_t held_ = 0;                  // bytes of frames held for all peers
    std::atomic<std::int64_t> posted_ = 0;  // bytes that send() has yet to see
    asio::steady_timer last_call_;
    bool is_closing_ = false;
    bool is_closed_ = false;
};

}  // namespace memberlist::transports
