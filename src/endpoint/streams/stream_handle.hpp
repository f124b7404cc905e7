// StreamHandle: lets a Conversation send on its stream and report results. It is valid for the
// length of one call.
#pragma once

#include "base/function_ref.hpp"
#include "endpoint/actions.hpp"
#include "endpoint/streams/session_table.hpp"

namespace memberlist::endpoint {

class StreamDriver;

class StreamHandle {
public:
    StreamHandle(StreamDriver& driver, TimePoint now, StreamId id, Session& session, Actions& out)
        : driver_(driver), now_(now), id_(id), session_(session), out_(out) {}

    StreamId id() const { return id_; }
    TimePoint now() const { return now_; }
    const SocketAddress& peer() const { return session_.peer; }
    // The name of the member that we dialed. Empty if the name is not known.
    const std::string& name() const { return session_.name; }
    // Whether a join has reached us on a stream that we accepted after we dialed this peer
    // (note_join()).
    bool was_joined_since_dial() const;
    void note_join();
    // Whether a part of the peer's message has arrived.
    bool has_spoken() const { return session_.has_spoken; }
    // The first byte of the peer's message, once it is known.
    std::optional<std::uint8_t> message_type() const { return session_.reader.message_type(); }
    bool is_state_too_large() const { return session_.reader.is_state_too_large(); }

    // Sends the message that `encode` appends to its argument. Call it once per conversation. If
    // the message cannot be sealed, or all streams together hold too many bytes, the driver closes
    // the stream and calls on_failure().
    void send(FunctionRef<void(Bytes&)> encode);
    // Like send(), for our full state, whose encoding takes several steps in a large cluster.
    void send_local_state(bool join);
    // Sends a push/pull that lists nobody, to see what the peer lists.
    void send_empty_state();
    // Grants the conversation another stream timeout, from now on.
    void renew_deadline();
    // Ends an operation of the application.
    void report(Finish finish) { out_.push(std::move(finish)); }
    // Reports a message received on a KeptStream to the endpoint's owner, as a KeptReport.
    void report_kept(BytesView message);

private:
    StreamDriver& driver_;
    const TimePoint now_;
    const StreamId id_;
    Session& session_;
    Actions& out_;
};

}  // namespace memberlist::endpoint
