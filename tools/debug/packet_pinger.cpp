#include "debug/pinger.hpp"
#include "node_client/packet_socket.hpp"
#include "node_client/ping_padding.hpp"
#include "node_client/source_names.hpp"
#include "wire/encode.hpp"

namespace memberlist::tools {

namespace {

class PacketPinger final : public Pinger {
public:
    PacketPinger(const frame::FrameConfig& config, const PingTarget& target, PingReport& report)
        : config_(config), target_(target), report_(report) {}

    Result<void> open(asio::io_context& io) {
        auto socket = PacketSocket::open(
            io, config_, peer(),
            {.on_message = [this](const wire::PacketMessage& message,
                                  const SocketAddress& from) { take(message, from); },
             .on_unreadable = [this](const std::string& why,
                                     const SocketAddress& from) { report_.on_unreadable(from, why); }},
            target_.route);
        if (!socket) return socket.error();
        socket_ = std::move(*socket);
        return {};
    }

    void send(std::uint32_t seq_no, Duration) override {
        Bytes message;
        const SocketAddress own = socket_->address();
        const wire::Source from{own.ip.wire_bytes(), own.port, ping_source_name};
        if (target_.via) {
            wire::encode(wire::IndirectPing{seq_no, target_.address.ip.wire_bytes(), target_.address.port,
                                            target_.node, true, from},
                         message);
        } else {
            wire::encode(wire::Ping{seq_no, target_.node, from}, message);
            message = pad_ping(std::move(message), target_.packet_bytes, config_);
        }
        report_.on_sent(seq_no);
        const auto packet = socket_->pack(message);
        if (!packet) return report_.on_failure(seq_no, packet.error().message());
        if (const auto error = socket_->send(*packet, peer())) report_.on_failure(seq_no, error.message());
    }

private:
    const SocketAddress& peer() const { return target_.via ? *target_.via : target_.address; }

    // Answers may carry gossip, which is ignored here.
    void take(const wire::PacketMessage& message, const SocketAddress& from) {
        if (const auto* ack = std::get_if<wire::Ack>(&message)) report_.on_ack(*ack, from);
        if (const auto* nack = std::get_if<wire::Nack>(&message)) report_.on_nack(nack->seq_no, from);
    }

    const frame::FrameConfig& config_;
    const PingTarget& target_;
    PingReport& report_;
    std::unique_ptr<PacketSocket> socket_;
};

}  // namespace

Result<std::unique_ptr<Pinger>> make_packet_pinger(asio::io_context& io, const frame::FrameConfig& config,
                                                   const PingTarget& target, PingReport& report) {
    auto pinger = std::make_unique<PacketPinger>(config, target, report);
    if (auto opened = pinger->open(io); !opened) return opened.error();
    return std::unique_ptr<Pinger>(std::move(pinger));
}

}  // namespace memberlist::tools
