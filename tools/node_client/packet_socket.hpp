// PacketSocket: sends packets to a node and reads those that arrive, with the cluster's label and
// encryption.
//
// It is bound to the local address that routes to the node, because a ping must carry an address
// for the answer. It is not connected: a node with several addresses may answer from another one.
// Single-threaded: everything happens on the thread that runs `io`.
//
// With a transport other than UDP, the node answers by dialing us, so the PacketSocket listens for
// those connections. Dialing can stall the node, so use it with such a transport only if the user
// asks, and print way_back_warning(). Alertmanager dials under a lock that all its packets need,
// and then keeps the connection (connection_pool.go borrowConnection). dskit dials in one of its
// three writers (tcp_transport.go writeWorker).
#pragma once

#include <asio/ip/udp.hpp>
#include <functional>
#include <memory>
#include <string>

#include "frame/packet_reader.hpp"
#include "frame/packet_writer.hpp"
#include "node_client/nonces.hpp"
#include "transports/inbound.hpp"
#include "transports/outbound.hpp"

namespace memberlist::tools {

// Tells the user what a packet over this transport may cost the node that answers it.
std::string way_back_warning(transports::Framing framing);

class PacketSocket {
public:
    struct Handlers {
        /// Takes a message, whose views are valid during the call.
        std::function<void(const wire::PacketMessage& message, const SocketAddress& from)> on_message;
        /// Takes the reason why a packet, or a part of it, cannot be read.
        std::function<void(const std::string& why, const SocketAddress& from)> on_unreadable =
            [](const std::string&, const SocketAddress&) {};
    };

    // Opens a socket for packets to `peer`. `io` must outlive it.
    static Result<std::unique_ptr<PacketSocket>> open(asio::io_context& io, const frame::FrameConfig& config,
                                                      const SocketAddress& peer, Handlers handlers,
                                                      const transports::Route& route = {});
    ~PacketSocket();
    PacketSocket(const PacketSocket&) = delete;
    PacketSocket& operator=(const PacketSocket&) = delete;

    // Returns the local address at which answers arrive.
    SocketAddress address() const;
    // Returns the packet that carries this message.
    Result<Bytes> pack(BytesView message);
    // Sends a packet. Returns the system's error, if any.
    std::error_code send(BytesView packet, const SocketAddress& to);

private:
    PacketSocket(asio::ip::udp::socket socket, const frame::FrameConfig& config, Handlers handlers);

    Result<void> listen(const SocketAddress& own, const transports::Route& route);
    void receive();
    void read(const SocketAddress& from, BytesView packet);

    asio::ip::udp::socket socket_;  // open only for UDP
    // `inbound_` and `outbound_` serve the other transports; both are null for UDP.
    std::shared_ptr<transports::Inbound> inbound_;
    std::shared_ptr<transports::Outbound> outbound_;
    transports::Framing framing_{};
    const frame::FrameConfig config_;
    const Handlers handlers_;
    Nonces nonces_;
    security::MessageCipher cipher_;
    frame::PacketWriter writer_;
    frame::PacketReader reader_;
    Bytes datagram_;
    asio::ip::udp::endpoint sender_;
};

}  // namespace memberlist::tools
