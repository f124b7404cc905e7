// SocketCarrier: sends and receives a node's packets over UDP, and its streams over TCP.
#pragma once

#include <memory>
#include <unordered_map>

#include "base/rate_limit.hpp"
#include "net/bound_sockets.hpp"
#include "net/carrier.hpp"
#include "net/listener.hpp"
#include "net/stream_connection.hpp"
#include "net/udp_socket.hpp"
#include "net/waiting_streams.hpp"

namespace memberlist::net {

class SocketCarrier final : public Carrier,
                            public UdpSocket::Observer,
                            public Listener::Observer,
                            public StreamConnection::Observer {
public:
    SocketCarrier(Strand strand, BoundSockets sockets, std::size_t waiting_max, std::size_t lingering_max,
                  const Logger& log);

    void report_refusals() { udp_->report_refusals(); }
    void start() override;
    void send(std::span<const OutboundDatagram> datagrams, std::vector<SocketAddress>& refused,
              Counters& counters) override;
    void dial(StreamId id, const SocketAddress& to) override;
    void write(StreamId id, Bytes data) override;
    void finish(StreamId id, std::optional<Duration> wanted_for) override;
    void abort(StreamId id) override;
    bool resume() override;
    bool has_unread_packets() const override { return udp_->has_unread(); }
    void stop_accepting() override;
    void close() override;

private:
    struct Newcomer {
        Socket socket;
        SocketAddress from;
    };

    void on_datagrams(std::span<const InboundDatagram> datagrams) override;
    void on_refused(const SocketAddress& to) override { observer().on_refused(to); }
    bool may_accept() override { return decide_again(); }
    void on_accepted(Socket socket, const SocketAddress& from) override;
    void on_connected(StreamId id) override;
    bool may_read(StreamId id) override;
    void on_data(StreamId id, BytesView data) override;
    void reuse(Bytes& sent) override { observer().reuse(sent); }
    void on_end(StreamId id) override;
    void on_closed(StreamId id, std::error_code error) override;

    bool decide_again();
    void adopt(Newcomer& newcomer);
    StreamConnection& add_stream(StreamId id, Socket socket);
    template <class Call>
    void with_stream(StreamId id, Call call);

    const Strand strand_;
    std::shared_ptr<UdpSocket> udp_;
    std::shared_ptr<Listener> acceptor_;
    std::unordered_map<StreamId, std::shared_ptr<StreamConnection>> streams_;
    std::unique_ptr<std::uint8_t[]> read_buffer_;
    WaitingStreams<Newcomer> waiting_;
    // Streams that we would have to refuse now. We accept no others until we have decided on these.
    std::vector<Newcomer> undecided_;
    // Each hesitation lasts a millisecond or two. With this limit, a flood of idle connections
    // delays the streams of others by a quarter of a second at most.
    RateLimit hesitations_{125};
    LingeringSockets lingering_;
    // Streams that may not be read at present. Some of them may have ended meanwhile.
    std::vector<StreamId> paused_;
    // Set while adopt() hands a newly accepted stream to the node. A stream that is aborted
    // meanwhile is making room for the new one, and is closed with a TCP reset.
    bool is_adopting_ = false;
};

}  // namespace memberlist::net
