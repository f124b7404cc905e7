#include "debug/pinger.hpp"
#include "node_client/ping_padding.hpp"
#include "node_client/source_names.hpp"
#include "node_client/stream_exchange.hpp"
#include "wire/encode.hpp"

namespace memberlist::tools {

namespace {

class StreamPinger final : public Pinger {
public:
    StreamPinger(asio::io_context& io, const frame::FrameConfig& config, const PingTarget& target,
                 PingReport& report)
        : io_(io), config_(config), target_(target), report_(report) {}

    void send(std::uint32_t seq_no, Duration timeout) override {
        report_.on_sent(seq_no);
        const auto exchange = std::make_shared<StreamExchange>(
            io_, config_,
            StreamExchange::Handlers{
                .request = [this, seq_no](const SocketAddress& own) { return ping(seq_no, own); },
                .on_answer = [this, seq_no](const wire::StreamMessage& answer) { take(seq_no, answer); },
                .on_failure = [this,
                               seq_no](const Error& why) { report_.on_failure(seq_no, why.message()); }},
            target_.route);
        exchange->start({target_.address}, timeout);
    }

private:
    Bytes ping(std::uint32_t seq_no, const SocketAddress& own) const {
        Bytes message;
        wire::encode(wire::Ping{seq_no, target_.node, {own.ip.wire_bytes(), own.port, ping_source_name}},
                     message);
        return pad_ping(std::move(message), target_.packet_bytes, config_);
    }

    void take(std::uint32_t seq_no, const wire::StreamMessage& answer) {
        const auto* ack = std::get_if<wire::Ack>(&answer);
        if (ack == nullptr || ack->seq_no != seq_no)
            return report_.on_failure(seq_no, "received an unexpected kind of answer");
        report_.on_ack(*ack, target_.address);
    }

    asio::io_context& io_;
    const frame::FrameConfig& config_;
    const PingTarget& target_;
    PingReport& report_;
};

}  // namespace

std::unique_ptr<Pinger> make_stream_pinger(asio::io_context& io, const frame::FrameConfig& config,
                                           const PingTarget& target, PingReport& report) {
    return std::make_unique<StreamPinger>(io, config, target, report);
}

}  // namespace memberlist::tools
