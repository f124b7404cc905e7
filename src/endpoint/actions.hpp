// Actions: what an endpoint asks of its shell. One list per step, reused.
//
// The shell performs the actions in order. Datagrams lie in one arena: a steady-state step
// allocates nothing, and a shell may send them in one batch.
//
// Effects become actions one by one, so their bounds (core/state/effects.hpp) apply here, too; a
// stream adds a few actions of its own. A step may handle several datagrams: the 16 that a socket
// reads at once hold up to 4,800 messages.
#pragma once

#include <algorithm>
#include <variant>
#include <vector>

#include "base/clear_reused.hpp"
#include "base/strong_id.hpp"
#include "endpoint/seed.hpp"
#include "memberlist/event.hpp"
#include "memberlist/operation.hpp"

namespace memberlist::endpoint {

struct SendDatagram {
    SocketAddress to;
    std::size_t offset = 0;  // in Actions::bytes()
    std::size_t size = 0;
};

// Dial. The shell answers with on_stream_connected or on_stream_closed.
struct Connect {
    StreamId id;
    SocketAddress to;
};

struct WriteStream {
    StreamId id;
    Bytes data;
};

// Close once everything written has gone out; the shell then reports on_stream_closed.
struct FinishStream {
    StreamId id;
    // After this time, the shell may discard the bytes that it has taken and not delivered.
    std::optional<Duration> wanted_for{};
};

// Close at once. The endpoint has forgotten the stream: report nothing more about it.
struct AbortStream {
    StreamId id;
};

// Look up all addresses of `seed.host`. The shell answers with on_seed_resolved, found or not. It
// may take its time and look up several at once.
struct ResolveSeed {
    JoinId join;
    std::size_t index = 0;  // of the seed in its join
    Seed seed;
};

// The join is over: lookups for it are no longer needed. A late answer is ignored.
struct ForgetSeeds {
    JoinId join;
};

struct Announce {
    Event event;
    bool may_wait = false;  // see core::Announce
};

// An operation has ended. Exactly one per operation that was begun.
struct Finish {
    OpId operation;
    Error error{Errc::ok};  // a code of zero means success
    Duration round_trip{};  // of a ping
    JoinSummary join{};     // of a join
    Bytes reply{};          // of a request
};

// A kept stream (streams/kept_stream.hpp) has brought a message, or has ended. The first message of
// an accepted one is empty.
struct KeptReport {
    StreamId id;
    bool is_accepted = false;
    SocketAddress from{};
    Bytes buffer{};  // ends with the message
    std::size_t message_bytes = 0;
    Error end{Errc::ok};  // a code of zero means that it is still open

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

    // Makes sure that the next `count` calls of push(), at most `room_min`, cannot fail for lack of
    // memory.
    void make_room(std::size_t count = 1) {
        if (list_.capacity() - list_.size() < count)
            list_.reserve(list_.size() + std::max(room_min, list_.size()));
    }

    std::vector<Action>& list() { return list_; }
    const std::vector<Action>& list() const { return list_; }

    // Where SendDatagram's bytes are written.
    Bytes& bytes() { return bytes_; }
    // Valid until the next change.
    BytesView payload(const SendDatagram& datagram) const {
        return BytesView(bytes_).subspan(datagram.offset, datagram.size);
    }

    // A list that had room still has. Without it, Endpoint::begin() could lose an operation.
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
