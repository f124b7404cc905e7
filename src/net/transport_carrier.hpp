// TransportCarrier: sends and receives a node's packets and streams over the application's
// Transport.
//
// Only our own transports can leave a stream unread. So what arrives on a stream that waits until
// the node may accept another is buffered here, up to half of StreamLimits::held_bytes_max.
#pragma once

#include <memory>
#include <set>
#include <unordered_map>

#include "base/rate_limit.hpp"
#include "base/telemetry.hpp"
#include "net/carrier.hpp"
#include "net/transport_inbox.hpp"
#include "net/waiting_streams.hpp"

namespace memberlist::net {

class TransportCarrier final : public Carrier, private TransportInbox::Reader {
public:
    TransportCarrier(std::shared_ptr<Transport> transport, const endpoint::StreamLimits& limits,
                     std::size_t packet_bytes, std::shared_ptr<Mailbox> mailbox, Telemetry telemetry);
    ~TransportCarrier() override;

    // Starts the transport and returns the node's address. Fails with the transport's error, or
    // with `bind_failed` if the address has no port.
    Result<SocketAddress> bind(const SocketAddress& wanted);

    void set_advertised(const SocketAddress& address) override { inbox_->set_advertised(address); }
    void start() override;
    void send(std::span<const OutboundDatagram> datagrams, std::vector<SocketAddress>& refused,
              Counters& counters) override;
    void dial(StreamId id, const SocketAddress& to) override;
    void write(StreamId id, Bytes data) override;
    void finish(StreamId id, std::optional<Duration> wanted_for) override;
    void abort(StreamId id) override;
    bool resume() override;
    void stop_accepting() override;
    void close() override;
    std::uint64_t over_limit() const override { return over_limit_; }

private:
    // What the transport has reported about an incoming stream that waits because the node is at
    // its limit of accepted streams.
    struct Backlog {
        TransportInbox::Accepted accepted;
        std::vector<TransportInbox::Item> items = {};
        std::size_t bytes = 0;
    };

    void on_items(std::deque<TransportInbox::Item> items) override;
    bool note_dropped();
    void flush_datagrams(std::vector<TransportInbox::Packet>& packets);
    void report(TransportInbox::Item& item);
    bool hold_back(TransportInbox::Item& item);
    void end_wait(const TransportInbox::Stream& stream);
    void on_accepted(TransportInbox::Accepted& accepted);
    void adopt(TransportInbox::Accepted& accepted);
    void on_data(StreamId id, BytesView data);
    void on_closed(const TransportInbox::Closed& closed);
    template <class Call>
    void with_stream(StreamId id, Call call);

    std::shared_ptr<Transport> transport_;
    std::shared_ptr<TransportInbox> inbox_;
    Logger log_;
    Metrics metrics_;
    bool is_started_ = false;  // the transport is started and not stopped
    // The open streams. An entry is null if the transport could not open the stream.
    std::unordered_map<StreamId, std::unique_ptr<TransportStream>> streams_;
    WaitingStreams<TransportInbox::Stream> waiting_;
    std::unordered_map<TransportInbox::Stream, Backlog> backlogs_;
    // Streams that may not be read at present. Some of them may have ended meanwhile.
    std::set<StreamId> paused_;
    std::size_t backlog_room_;  // how many more bytes the backlogs may hold
    std::uint64_t over_limit_ = 0;
    RateLimit drop_warnings_{1, std::chrono::minutes(1)};
};

}  // namespace memberlist::net
