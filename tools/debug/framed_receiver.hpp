// FramedReceiver: listens for nodes that use the TCP transport of dskit or Alertmanager, and passes
// each packet and stream message that they send to a callback.
//
// The callback gets the bytes after TLS decryption, with the transport's own header in front. In
// the header of a packet, the sender's address is replaced by its real IP address. Single-threaded,
// like Receiver, which does the same for memberlist's usual transport.
#pragma once

#include <asio/io_context.hpp>

#include "dissect/arrival.hpp"
#include "transports/inbound.hpp"

namespace memberlist::tools {

class FramedReceiver : public std::enable_shared_from_this<FramedReceiver> {
public:
    // Listens at `address`. `channel.on_drop` is told about input that cannot be read.
    static Result<std::shared_ptr<FramedReceiver>> open(asio::io_context& io, const SocketAddress& address,
                                                        transports::Channel channel);
    explicit FramedReceiver(transports::Framing framing) : framing_(framing) {}

    void start(std::function<void(const Arrival&)> on_arrival) { on_arrival_ = std::move(on_arrival); }
    SocketAddress address() const { return inbound_->address(); }

private:
    static asio::awaitable<void> read_stream(std::shared_ptr<FramedReceiver> self, SocketAddress from,
                                             std::shared_ptr<transports::Link> link, Bytes bytes);
    void deliver(const SocketAddress& from, Bytes bytes) const;

    const transports::Framing framing_;
    std::shared_ptr<transports::Inbound> inbound_;
    std::function<void(const Arrival&)> on_arrival_;
    std::size_t streams_ = 0;
    std::size_t stream_bytes_ = 0;
};

}  // namespace memberlist::tools
