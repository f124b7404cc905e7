// Carrier: transports a node's packets and streams, over sockets (SocketCarrier) or over the
// application's Transport (TransportCarrier).
//
// Lives on one strand. Never reports to its observer from inside a call other than resume(), and
// never after close().
#pragma once

#include <optional>
#include <span>
#include <system_error>
#include <vector>

#include "base/call_back.hpp"
#include "base/function_ref.hpp"
#include "base/strong_id.hpp"
#include "endpoint/streams/back_pressure.hpp"
#include "net/datagram.hpp"
#include "net/engine.hpp"

namespace memberlist::net {

class Carrier {
public:
    // All views are valid only during the call.
    struct Observer {
        virtual ~Observer() = default;
        virtual void on_datagrams(std::span<const InboundDatagram> datagrams) = 0;
        // A datagram has met a closed port.
        virtual void on_refused(const SocketAddress& to) = 0;
        // Returns the id of the new stream, or nullopt to refuse it. Calls `adopt` with the id
        // before anything is done with the stream.
        virtual std::optional<StreamId> on_accepted(const SocketAddress& from,
                                                    FunctionRef<void(StreamId)> adopt) = 0;
        virtual void on_connected(StreamId id) = 0;
        virtual void on_data(StreamId id, BytesView data) = 0;
        // The peer will send no more data.
        virtual void on_end(StreamId id) = 0;
        // The last report: dialing failed, the stream broke, or finish() is done (without an
        // error).
        virtual void on_closed(StreamId id, std::error_code error) = 0;
        // See NodePort::dropped().
        virtual void on_dropped(const SocketAddress& peer, const Error& why) = 0;

        // See the functions of Endpoint. If a stream has to wait, a call of resume() follows soon.
        virtual endpoint::Admission admission(const IpAddress& from) = 0;
        virtual bool may_read(StreamId id) = 0;

        // May take the memory of sent data. This is no report, so write() may call it.
        virtual void reuse(Bytes& /*sent*/) {}
        // For DeferredExceptions, where the carrier calls a sink between two reports.
        virtual const Executor* given_executor() const { return nullptr; }
    };

    Carrier() = default;
    virtual ~Carrier() = default;
    Carrier(const Carrier&) = delete;
    Carrier& operator=(const Carrier&) = delete;

    // Must be the first call. `observer` must stay valid until close().
    void attach(Observer& observer) { observer_ = &observer; }
    // Called once, before start().
    virtual void set_advertised(const SocketAddress& /*address*/) {}
    // Starts reporting to the observer.
    virtual void start() = 0;

    // Sends what can be sent without waiting and drops the rest, as a network would, and counts
    // both. Appends destinations that cannot be reached to `refused`.
    virtual void send(std::span<const OutboundDatagram> datagrams, std::vector<SocketAddress>& refused,
                      Counters& counters) = 0;

    // No effect on a stream that has ended.
    virtual void dial(StreamId id, const SocketAddress& to) = 0;
    virtual void write(StreamId id, Bytes data) = 0;
    virtual void finish(StreamId id, std::optional<Duration> wanted_for) = 0;
    virtual void abort(StreamId id) = 0;

    // Goes on with the streams that need not wait any longer. Returns whether others still wait.
    virtual bool resume() = 0;

    // Whether packets wait in a socket. A transport's need no such question: their report is posted
    // as they arrive, and so precedes whatever is posted later.
    virtual bool has_unread_packets() const { return false; }

    virtual void stop_accepting() = 0;
    virtual void close() = 0;
    // How many packets and streams it has refused for lack of room.
    virtual std::uint64_t over_limit() const { return 0; }

protected:
    Observer& observer() { return *observer_; }
    bool has_place(const IpAddress& from) { return observer_->admission(from) == endpoint::Admission::open; }

private:
    Observer* observer_ = nullptr;
};

}  // namespace memberlist::net
