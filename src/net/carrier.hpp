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
        // A datagram that we sent to `to` was refused, because that port is closed.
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
        // The transport has dropped something that came from `peer` or was meant for it
        // (NodePort::dropped()).
        virtual void on_dropped(const SocketAddress& peer, const Error& why) = 0;

        // These ask whether a new stream may be accepted, and whether a stream may be read; see
        // Endpoint. If a stream has to wait, the observer calls resume() soon.
        virtual endpoint::Admission admission(const IpAddress& from) = 0;
        virtual bool may_read(StreamId id) = 0;

        // Offers the buffer of sent data for reuse. Unlike the reports above, this may be called
        // from inside write().
        virtual void reuse(Bytes& /*sent*/) {}
        // The application's executor, if the node runs on one. The carrier needs it for
        // DeferredExceptions when it calls a log or metrics sink outside a report.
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

    // These four functions have no effect on a stream that has ended.
    virtual void dial(StreamId id, const SocketAddress& to) = 0;
    virtual void write(StreamId id, Bytes data) = 0;
    virtual void finish(StreamId id, std::optional<Duration> wanted_for) = 0;
    virtual void abort(StreamId id) = 0;

    // Goes on with the streams that need not wait any longer. Returns whether others still wait.
    virtual bool resume() = 0;

    // Whether unread packets wait in a socket. A Transport always answers false: it posts each
    // packet to the strand on arrival, so the packet precedes whatever is posted later.
    virtual bool has_unread_packets() const { return false; }

    virtual void stop_accepting() = 0;
    virtual void close() = 0;
    // How many packets and streams the carrier has refused for lack of room.
    virtual std::uint64_t over_limit() const { return 0; }

protected:
    Observer& observer() { return *observer_; }
    bool has_place(const IpAddress& from) { return observer_->admission(from) == endpoint::Admission::open; }

private:
    Observer* observer_ = nullptr;
};

}  // namespace memberlist::net
