// StreamConnection: one TCP stream, dialed or accepted, driven by the endpoint's actions.
//
// Lives on one strand. Reports never come from inside a call; on_closed() or abort() ends them.
// Handlers still held by Asio keep this object alive, but not its observer.
#pragma once

#include <deque>
#include <memory>
#include <span>

#include "base/strong_id.hpp"
#include "memberlist/address.hpp"
#include "memberlist/bytes.hpp"
#include "net/lingering_sockets.hpp"

namespace memberlist::net {

class StreamConnection : public std::enable_shared_from_this<StreamConnection> {
public:
    struct Observer {
        virtual ~Observer() = default;
        virtual void on_connected(StreamId id) = 0;
        // If this returns false, nothing is read until wait_for_data() is called.
        virtual bool may_read(StreamId id) = 0;
        // `data` is valid only during the call.
        virtual void on_data(StreamId id, BytesView data) = 0;
        // The peer will send no more data.
        virtual void on_end(StreamId id) = 0;
        // The last report: dialing failed, the stream broke, or finish() is done (without an
        // error).
        virtual void on_closed(StreamId id, std::error_code error) = 0;
        // Offers the buffer of sent data for reuse. Unlike the reports above, this may be called
        // from inside write().
        virtual void reuse(Bytes& /*sent*/) {}
    };

    // `read_buffer` is used only while data is being delivered, so all streams of a strand can
    // share one. It, `lingering` and `observer` must stay valid until the stream is closed.
    StreamConnection(StreamId id, Strand strand, Socket socket, std::span<std::uint8_t> read_buffer,
                     LingeringSockets& lingering, Observer& observer);

    // Call exactly one of these two, once. dial() opens the socket.
    void dial(const SocketAddress& to);
    void start_accepted();

    void wait_for_data();
    void write(Bytes data);
    // Sends all data written so far, then closes and reports it. The socket of a one-way stream
    // lingers, which does not delay the report. See FinishStream for `wanted_for`.
    void finish(std::optional<Duration> wanted_for = std::nullopt);
    // Closes at once; nothing more is reported.
    void abort();
    // Closes the socket with a TCP reset, so that the peer cannot write any more. Call abort()
    // afterwards.
    void reset() { socket_.close_with_reset(); }

private:
    void open_and_connect(const SocketAddress& to, std::error_code& error);
    void on_connect(const std::error_code& error);
    void take_data(const std::error_code& error);
    void write_next();
    void forget_sent();
    void on_written(const std::error_code& error);
    void close(const std::error_code& reason);
    void close_soon(std::error_code reason);

    template <auto function>
    WaitHandler while_open();
    template <auto function>
    void call_if_open(const std::error_code& error);

    const StreamId id_;
    const Strand strand_;
    Socket socket_;
    std::span<std::uint8_t> read_buffer_;
    LingeringSockets& lingering_;
    Observer& observer_;
    std::deque<Bytes> unsent_;   // the front is being sent
    bool is_finishing_ = false;  // incoming data is ignored
    bool is_one_way_ = false;    // we have dialed, and the peer has sent nothing
    bool is_closed_ = false;
    std::optional<LingeringSockets::SteadyTime> wanted_until_;
};

}  // namespace memberlist::net
