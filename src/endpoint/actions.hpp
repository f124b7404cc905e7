// Actions: what an endpoint asks of its shell, the code that owns the sockets. One list is filled
// in each step, and reused for the next.
//
// The shell performs the actions in order. The bytes of all datagrams lie in one buffer, so a
// steady-state step allocates nothing, and a shell may send the datagrams in one batch.
//
// Each of the core's effects becomes one action, so the bounds in core/state/effects.hpp apply
// here, too. A stream adds a few actions of its own. A step may handle several datagrams: the 16
// that a socket reads at once hold up to 4,800 messages.
#pragma once

#include <algorithm>
#include <variant>
#include <vector>

#include "base/clear_reused.hpp"
#include "base/seams/upper_layer.hpp"
#include "base/strong_id.hpp"
#include "core/state/effects.hpp"
#include "endpoint/seed.hpp"
#include "memberlist/event.hpp"
#include "memberlist/operation.hpp"

namespace memberlist::endpoint {

struct SendDatagram {
    SocketAddress to;
    std::size_t offset = 0;  // where the datagram begins in Actions::bytes()
    std::size_t size = 0;
};

// Open a stream to `to`. The shell answers with on_stream_connected or on_stream_closed.
struct Connect {
    StreamId id;
    SocketAddress to;
};

struct WriteStream {
    StreamId id;
    Bytes data;
};

// Close the stream once everything written has gone out. The shell then reports on_stream_closed.
struct FinishStream {
    StreamId id;
    // After this time, the shell may discard the bytes that it has taken and not delivered.
    std::optional<Duration> wanted_for{};
};

// Close the stream at once. The endpoint has forgotten the stream, so the shell reports nothing
// more about it.
struct AbortStream {
    StreamId id;
};

// Look up all addresses of `seed.host`. The shell answers with on_seed_resolved, whether or not it
// finds any. It may take its time, and may look up several seeds at once.
struct ResolveSeed {
    JoinId join;
    std::size_t index = 0;  // the seed's position among the seeds of its join
    Seed seed;
};

// The join is over, so its name lookups are no longer needed. A late answer is ignored.
struct ForgetSeeds {
    JoinId join;
};

struct Announce {
    Event event;
    core::Waiting waiting = core::Waiting::never;
};

// An operation has ended. Each operation that was begun gets exactly one Finish.
struct Finish {
    OpId operation;
    Error error{Errc::ok};  // a code of zero means success
    Duration round_trip{};  // only for a ping
    JoinSummary join{};     // only for a join
    Bytes reply{};          // only for a request
    Reach reach{};          // only for a round of sharing
};

// A stream that stays open for many messages (KeptStream) has brought a message, or has ended. The
// first message of an accepted kept stream is empty.
struct KeptReport {
    StreamId id;
    bool is_accepted = false;
    SocketAddress from{};
    Bytes buffer{};  // The message is the last `message_bytes` of this buffer.
    std::size_t message_bytes = 0;
    std::size_t written_bytes = 0;  // the size on the wire of our last message on this stream
    // Why the stream has ended. A code of zero means that the stream is still open.
    Error end{Errc::ok};

    BytesView message() const { return BytesView(buffer).last(message_bytes); }
};

using Action = std::variant<SendDatagram, Connect, WriteStream, FinishStream, AbortStream, ResolveSeed,
                            ForgetSeeds, Announce, Finish, KeptReport>;

class Actions {
public:
    template <class T>
    void push(T action) {
        list_.emplace_back(std::move(action));
    }

    // Makes sure that the next `count` calls of push() cannot fail for lack of memory. `count` is
    // at most `room_min`.
    void make_room(std::size_t count = 1) {
        if (list_.capacity() - list_.size() < count)
            list_.reserve(list_.size() + std::max(room_min, list_.size()));
    }

    std::vector<Action>& list() { return list_; }
    const std::vector<Action>& list() const { return list_; }

    // Where SendDatagram's bytes are written.
    Bytes& bytes() { return bytes_; }
    // The datagram's bytes. The view is valid until bytes() changes.
    BytesView payload(const SendDatagram& datagram) const {
        return BytesView(bytes_).subspan(datagram.offset, datagram.size);
    }

    // Empties the list, but keeps the room that make_room() has reserved. Without that room,
    // Endpoint::begin() could lose an operation.
    void clear() {
        clear_reused(list_);
        clear_reused(bytes_);
    }

private:
    static constexpr std::size_t room_min = reused_room_min;

    std::vector<Action> list_;
    Bytes bytes_;
};

}  // namespace memberlist::endpoint
