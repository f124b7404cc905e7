// SessionTable: stores a Session for each open stream, and tracks the bytes that the streams hold
// and their deadlines.
//
// Bookkeeping only; the driver decides what happens on a stream. Not thread-safe.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include <algorithm>
#include "base/deadline_index.hpp"
#include "base/strong_id.hpp"
#include "core/swim.hpp"
#include "endpoint/streams/conversation.hpp"
#include "endpoint/streams/state_blocks.hpp"
#include "endpoint/streams/stream_slots.hpp"
#include "frame/stream_reader.hpp"
#include "frame/stream_writer.hpp"
#include "memberlist/address.hpp"

namespace memberlist::endpoint {

// The message that we send on a stream, while it is being encoded, compressed and encrypted.
//
// In a large cluster, preparing our full state takes hundreds of milliseconds, so the work is done
// in slices. A small message is complete after the first slice. Not thread-safe.
class Outgoing {
public:
    // `message` is encoded already. `config` and `cipher` outlive this object.
    Outgoing(const frame::FrameConfig& config, security::MessageCipher& cipher, frame::StreamRole role,
             Bytes message);
    // Sends our full state. If that takes more than one slice, encoding begins only with the second
    // call of advance(), when it is this stream's turn (WorkQueue). Many streams may ask for the
    // state at once, and each copy can take many megabytes.
    Outgoing(const frame::FrameConfig& config, security::MessageCipher& cipher, frame::StreamRole role,
             core::LocalState state);

    // Does the next slice. Returns true when take() has the bytes to write. Fails if the message
    // cannot be sealed.
    Result<bool> advance(TimePoint now, core::Swim& swim, StateBlocks& blocks);
    Bytes take() { return framed_->take(); }

private:
    const frame::FrameConfig& config_;
    security::MessageCipher& cipher_;
    const frame::StreamRole role_;
    std::optional<core::LocalState> state_;  // our full state, until it is encoded
    // Whether a large state has already waited in the WorkQueue for its encoding to begin.
    bool has_waited_ = false;
    std::shared_ptr<wire::LzwBlocks> blocks_;
    std::optional<frame::FramedMessage> framed_;
};

// How far a session has come. The driver changes the state according to the Next that the
// conversation returns.
enum class SessionState : std::uint8_t {
    listening,     ///< Waiting for the peer's message, or still unpacking it.
    working,       ///< The conversation works on the message, in slices.
    awaiting_end,  ///< Waiting for the peer to end the stream; what arrives is discarded.
    resting,       ///< A kept stream on which it is our turn to send.
    /// We have no more to send. The conversation waits to be told that the bytes are out.
    flushing,
    over,  ///< The conversation has ended. Only the last bytes are still going out.
};

struct Session {
    Session(const frame::FrameConfig& config, security::MessageCipher& cipher, frame::StreamRole role_,
            SocketAddress peer_, std::string name_, std::unique_ptr<Conversation> conversation_)
        : role(role_),
          peer(peer_),
          name(std::move(name_)),
          conversation(std::move(conversation_)),
          reader(config, cipher, role_) {}

    frame::StreamRole role;
    SocketAddress peer;
    std::string name;  // the name of the member that we dialed, if it is known
    std::unique_ptr<Conversation> conversation;
    frame::StreamReader reader;
    SessionState state = SessionState::listening;
    std::optional<Outgoing> outgoing;  // our message, until it is written
    // the peer's message, while the conversation works on it
    std::optional<wire::StreamMessage> message;
    TimePoint opened{};
    // When the stream last made progress. BackPressure uses this to tell busy streams from idle
    // ones.
    TimePoint progressed = TimePoint::min();
    TimerId deadline;
    TimePoint due{};  // the time of `deadline`
    // The bytes that were received and are still needed, or were written and are not yet sent.
    std::size_t held_bytes = 0;
    std::size_t received_bytes = 0;  // the part of `held_bytes` that was received
    // The part of `received_bytes` that has already earned the stream a later deadline.
    std::size_t credited_bytes = 0;
    std::size_t written_bytes = 0;  // the size on the wire of our last message
    bool has_spoken = false;        // the peer has sent something
    bool is_push_pull = false;      // the stream is accepted, and has a slot as a push/pull
    // Set for a small push/pull request, which counts against the limit on concurrent push/pulls
    // only once its answer is ready.
    bool awaits_slot = false;
    // Whether the stream's socket is left unread for now; see BackPressure.
    bool is_paused = false;
    bool has_failed = false;  // the conversation's on_failure() has been called

    // These two fields record an on_end() or an on_closed() that came while we were still at work
    // on the stream's message. The driver acts on them afterwards.
    bool has_ended = false;
    std::optional<std::error_code> closed;

    // Whether all bytes of the peer's message have arrived, and we are still unpacking or handling
    // it.
    bool is_at_work() const {
        return state == SessionState::working || (state == SessionState::listening && reader.has_work());
    }

    bool is_accepted() const { return role == frame::StreamRole::accepted; }
};

class SessionTable {
public:
    StreamId add(TimePoint now, TimePoint deadline, Session session);
    Session* find(StreamId id);
    const Session& at(StreamId id) const { return sessions_.at(id); }
    void erase(StreamId id);

    void renew_deadline(StreamId id, TimePoint due);
    // Moves all times of the accepted streams whose message is still arriving later by `time`.
    void postpone_arrivals(Duration time);
    // The next session whose deadline has passed at `now`. It stays in the table.
    std::optional<StreamId> pop_due(TimePoint now) { return deadlines_.pop_due(now); }
    std::optional<TimePoint> next_deadline() const { return deadlines_.next(); }

    // Counts bytes that a session begins or ceases to hold.
    void hold(Session& session, std::size_t bytes);
    void release(Session& session, std::size_t bytes);

    const StreamSlots& accepted() const { return accepted_; }
    // The id of the newest accepted stream that has carried a join, even if that stream has ended.
    StreamId last_join() const { return last_join_; }
    void note_join(StreamId id) { last_join_ = std::max(last_join_, id); }
    std::size_t dialed() const { return sessions_.size() - accepted_.total(); }
    std::size_t held_bytes() const { return held_bytes_; }
    const StreamSlots& push_pulls() const { return push_pulls_; }
    // Counts the session as a push/pull for as long as it is open.
    void mark_push_pull(StreamId id);

    // The session to evict when all together hold too many bytes: the largest accepted session of
    // the address that holds the most bytes, within the source (IPv4 address or IPv6 /64) that
    // holds the most.
    std::optional<StreamId> largest_accepted() const;

    // The ids of all sessions, in the order in which they were opened.
    std::vector<StreamId> ids() const;

private:
    std::map<StreamId, Session> sessions_;
    DeadlineIndex<StreamId> deadlines_;
    StreamSlots accepted_;
    StreamSlots push_pulls_;
    // The bytes that accepted sessions hold, by source. A source that holds none has no entry.
    std::map<IpAddress, std::size_t> held_by_source_;
    std::size_t held_bytes_ = 0;
    std::uint64_t last_id_ = 0;
    StreamId last_join_{};
};

}  // namespace memberlist::endpoint
