// Transport: carries a node's packets and streams by means other than UDP and TCP sockets, for
// example over an existing connection, through a proxy or in memory. Set it as Config::transport.
// Go: Transport.
//
// Calls go in two directions. The node calls the Transport and its TransportStreams on the node's
// thread, one call at a time, except for start(). The transport may call its NodePort and
// StreamPorts on any thread, even from inside a call by the node; these calls queue their data,
// never block and never call back. No function may throw.
//
// A transport gives the guarantees of UDP and TCP: packets may be lost, duplicated and reordered;
// the bytes of a stream arrive in order, or the stream breaks. Encryption, labels and compression
// belong to the node. The source address of a packet or stream may differ from the address that its
// sender advertises.
//
// Unlike Go's NodeAwareTransport, a Transport is not given the receiver's name. If it needs the
// name, it can look it up by the address.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <system_error>

#include "memberlist/address.hpp"
#include "memberlist/bytes.hpp"
#include "memberlist/export.hpp"
#include "memberlist/result.hpp"

namespace memberlist {

class Executor;

namespace net {
class TransportInbox;
struct InboundStream;
}  // namespace net

// One stream, implemented by the transport. The node calls this object to send on the stream and to
// end it, and destroys the object when the stream is no longer needed. If the stream has not ended
// by then, the destructor must break the stream, so that the other side gets an error. Anything
// that the transport reports after that is ignored.
class TransportStream {
public:
    virtual ~TransportStream() = default;
    // Sends all of `data` after everything written before. For a stream from open_stream(), called
    // only after connected() was reported.
    virtual void write(Bytes data) = 0;
    // Ends the stream: once everything is sent, signals the end to the other side, then reports
    // closed() without an error. The node ignores anything that the other side still sends.
    virtual void finish() = 0;

#ifndef DOXYGEN
    // Pauses or resumes reading. Only the library's own transports implement it, so that a busy
    // node can leave their streams unread. A read that is already under way is still reported.
    virtual void set_paused_by_node(bool /*is_paused*/) {}
#endif
};

// Reports the progress of one stream to the node. The order is connected() (only for a stream from
// open_stream()), then received() any number of times, then ended(), then closed(). Copies refer to
// the same stream and may outlive it.
class MEMBERLIST_API StreamPort {
public:
    // The other side accepted the stream.
    void connected();
    // Bytes arrived; they are copied. While the node is busy, the bytes wait in a queue, which
    // holds at most Config::limits.held_bytes for all streams together. If the bytes of a stream no
    // longer fit, that stream is closed with `limit_exceeded`, even if others hold more. Returns
    // false if the stream was closed for that reason or the node has ended.
    bool received(BytesView data);
    // The other side will send nothing more.
    void ended();
    // The stream is over: nothing answered, it broke, or finish() is done (in that case without an
    // error). This is the last report.
    void closed(std::error_code error);

private:
    friend class net::TransportInbox;
    StreamPort(std::shared_ptr<net::TransportInbox> inbox, std::shared_ptr<net::InboundStream> stream);

    std::shared_ptr<net::TransportInbox> inbox_;
    std::shared_ptr<net::InboundStream> stream_;
};

// Reports packets and streams to the node. Copies report to the same node. It may outlive the node,
// and then does nothing.
class MEMBERLIST_API NodePort {
public:
    // A packet arrived; it is copied. Returns false if it was dropped because it exceeds
    // Config::limits.packet_bytes, because twice that, at least 2 MiB, is already queued for a busy
    // node, or because the node has ended. The first two are counted in Stats::drops as
    // `limit_exceeded`.
    bool received(const SocketAddress& from, BytesView packet);
    // Another node opened a stream. The stream's bytes may be reported immediately. `stream` is
    // destroyed if the node has ended, or if too many streams are queued for a busy node
    // (Config::limits.accepted_streams); the latter is counted in Stats::drops as `limit_exceeded`.
    StreamPort accepted(const SocketAddress& from, std::unique_ptr<TransportStream> stream);
    // The transport dropped something that came from `peer`, or was meant for it. The node counts
    // it in Stats::drops if the code is an Errc, and logs a warning, unless there are too many.
    void dropped(const SocketAddress& peer, Error why);

    // The address that the node advertises. Absent during Transport::start(), and until the node
    // has chosen it, which is before it sends anything.
    std::optional<SocketAddress> advertised() const;
    // Returns the size of the largest packet that received() accepts: Config::limits.packet_bytes.
    std::size_t packet_bytes_max() const;
    // The executor of the node's own thread (executor.hpp), on which a transport may do work that
    // never takes long. Absent for a node without a thread, or for a node that has ended. The
    // thread ends only when the transport's work has ended, and it never runs if create() fails. So
    // Transport::stop() must end that work, and keep no socket or timer of this executor. Asio
    // starts one more thread to wait for such sockets and timers.
    std::optional<Executor> own_executor() const;

private:
    friend class net::TransportInbox;
    explicit NodePort(std::shared_ptr<net::TransportInbox> inbox);

    std::shared_ptr<net::TransportInbox> inbox_;
};

// Carries the packets and streams of one node.
class Transport {
public:
    virtual ~Transport() = default;

    // Starts the transport and returns the node's address, which is advertised unless
    // Config::advertise is set. `wanted` is Config::bind_host with bind_port, but :: in place of
    // 0.0.0.0 if Config::advertise, or else the host's private address, is IPv6.
    // Memberlist::create() calls start() before any other function of the transport, on the thread
    // that called create(), and fails if start() returns an error or an address with port 0. Called
    // once: every node needs a transport of its own. Go: FinalAdvertiseAddr.
    virtual Result<SocketAddress> start(const SocketAddress& wanted, NodePort node) = 0;

    // Sends one packet, with no guarantee of delivery. The packet has at most
    // Config::udp_buffer_size bytes, with two exceptions: an acknowledgement with a long payload
    // (PingDelegate) and a user message may each take up to 65,507 bytes, and a relayed one what
    // Config::limits.packet_bytes allows. `packet` is valid only during the call. An error means
    // that the receiver is unreachable, so a probe of it fails early. Two errors say only that this
    // packet was dropped, and are counted in Stats::datagrams_dropped: std::errc::no_buffer_space
    // and std::errc::message_size. Go: WriteTo.
    virtual std::error_code send_packet(const SocketAddress& to, BytesView packet) = 0;

    // Starts to open a stream, whose progress is reported to `port`. Returns null, and reports
    // nothing, if it cannot be opened. The node handles timeouts and gives up by destroying the
    // stream. Go: DialTimeout.
    virtual std::unique_ptr<TransportStream> open_stream(const SocketAddress& to, StreamPort port) = 0;

    // Stops the transport. The last call, made when the node ends or when create() fails after
    // start(); all streams have been destroyed by then. stop() must not wait for a thread that is
    // in shutdown() or in a blocking function of the node, because these return only after stop()
    // has returned. Go: Shutdown.
    virtual void stop() = 0;
};

}  // namespace memberlist
