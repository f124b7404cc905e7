#include "node_client/packet_socket.hpp"

#include <array>
#include <asio/buffer.hpp>

#include "node_client/endpoints.hpp"
#include "transports/framing.hpp"
#include "wire/decode.hpp"

namespace memberlist::tools {

std::string way_back_warning(transports::Framing framing) {
    return std::string("warning: the node will dial this host on a random port. If a firewall drops that, ") +
           (framing == transports::Framing::dskit
                ? "the dskit node's gossip can be delayed for 2 s"
                : "an Alertmanager sends no gossip for 10 s, and notifications may go out twice");
}

Result<std::unique_ptr<PacketSocket>> PacketSocket::open(asio::io_context& io,
                                                         const frame::FrameConfig& config,
                                                         const SocketAddress& peer, Handlers handlers,
                                                         const transports::Route& route) {
    std::error_code error;
    asio::ip::udp::socket routed(io);
    routed.connect(udp_endpoint(peer), error);
    if (error) return Error(error, error.message());
    const asio::ip::udp::endpoint own(routed.local_endpoint().address(), 0);
    asio::ip::udp::socket socket(io);
    if (!route.framing) socket.open(own.protocol(), error);
    if (!route.framing && !error) socket.bind(own, error);
    if (error) return Error(error, error.message());
    frame::FrameConfig accepted = config;
    if (route.framing) accepted.accept_packets_of(transports::dskit_packet_bytes);
    std::unique_ptr<PacketSocket> opened(new PacketSocket(std::move(socket), accepted, std::move(handlers)));
    if (auto listening = opened->listen(socket_address(own.address(), 0), route); !listening)
        return listening.error();
    return opened;
}

PacketSocket::PacketSocket(asio::ip::udp::socket socket, const frame::FrameConfig& config, Handlers handlers)
    : socket_(std::move(socket)),
      config_(config),
      handlers_(std::move(handlers)),
      cipher_(config.keyring, nonces_),
      writer_(config_, cipher_),
      reader_(config_, cipher_) {}

PacketSocket::~PacketSocket() {
    if (inbound_) inbound_->close();
    if (outbound_) outbound_->close();
}

Result<void> PacketSocket::listen(const SocketAddress& own, const transports::Route& route) {
    if (!route.framing) {
        datagram_.resize(config_.limits.datagram_bytes);
        receive();
        return {};
    }
    framing_ = *route.framing;
    const transports::Channel channel{.framing = framing_,
                                      .tls = route.tls,
                                      .on_drop = [this](const SocketAddress& peer, const Error& why) {
                                          handlers_.on_unreadable(why.message(), peer);
                                      }};
    auto inbound = transports::Inbound::open(
        socket_.get_executor(), own, channel,
        {.on_packet = std::bind_front(&PacketSocket::read, this), .on_stream = [](const auto&...) {}});
    if (!inbound) return inbound.error();
    inbound_ = std::move(*inbound);
    outbound_ = std::make_shared<transports::Outbound>(socket_.get_executor(), channel);
    return {};
}

SocketAddress PacketSocket::address() const {
    if (inbound_) return inbound_->address();
    const auto bound = socket_.local_endpoint();
    return socket_address(bound.address(), bound.port());
}

Result<Bytes> PacketSocket::pack(BytesView message) {
    const std::array messages{message};
    Bytes packet;
    if (const auto written = writer_.write(messages, false, packet); !written) return written.error();
    return packet;
}

std::error_code PacketSocket::send(BytesView packet, const SocketAddress& to) {
    if (outbound_) {
        auto framed = transports::packet_frame(framing_, address(), packet);
        if (!framed) return framed.error().code;
        outbound_->send(to, std::move(*framed));
        return {};
    }
    std::error_code error;
    socket_.send_to(asio::buffer(packet.data(), packet.size()), udp_endpoint(to), 0, error);
    return error;
}

void PacketSocket::receive() {
    socket_.async_receive_from(
        asio::buffer(datagram_), sender_, [this](std::error_code error, std::size_t bytes) {
            if (error == asio::error::operation_aborted) return;
            if (!error)
                read(socket_address(sender_.address(), sender_.port()), BytesView(datagram_).first(bytes));
            receive();
        });
}

void PacketSocket::read(const SocketAddress& from, BytesView packet) {
    const auto on_message = [&](BytesView bytes) {
        const auto message = wire::decode_packet_message(bytes);
        message ? handlers_.on_message(*message, from)
                : handlers_.on_unreadable(message.error().message(), from);
    };
    reader_.read(packet, on_message,
                 [&](const Error& error) { handlers_.on_unreadable(error.message(), from); });
}

}  // namespace memberlist::tools
