// EnclosedAnswers: lets an answer travel in the confirmation of its request, which saves a batch
// and its confirmation in the other direction.
//
// No frame confirms such an answer. It is kept until the caller's next batch on that connection
// shows that it has arrived. If the connection ends first, or the caller turns to another, the
// answer goes back to the outbox. Callers ignore a second copy. Not thread-safe.
#pragma once

#include "messaging/outbox.hpp"

namespace memberlist::messaging {

class EnclosedAnswers {
public:
    // What a batch with a single request allows its confirmation to carry.
    struct Invitation {
        std::string caller;
        std::uint64_t call = 0;
        std::size_t bytes_max = 0;
        std::uint64_t channel = 0;
        IpAddress from;
    };

    // `context` and `outbox` must outlive this object.
    EnclosedAnswers(Context& context, Outbox& outbox) : context_(context), outbox_(outbox) {}

    std::optional<Invitation> invitation_of(const Batch& batch, const IpAddress& from) const;
    // Takes the invited answer out of the outbox. Returns false if it is not there, or must not be
    // enclosed.
    bool take(StreamId connection, const Invitation& invitation);
    // What to enclose in the next confirmation on this connection. Empty if nothing.
    BytesView answer_for(StreamId connection) const;

    void on_first_batch(TimePoint now, std::uint64_t channel);
    void on_next_batch(StreamId connection);
    void on_closed(TimePoint now, StreamId connection);
    // From begin_drain() to end_drain(), the node prepares to leave, and needs its answers
    // confirmed.
    void begin_drain(TimePoint now);
    void end_drain() { is_draining_ = false; }

private:
    struct Kept {
        std::uint64_t channel = 0;
        Outgoing answer;
    };
    using ByConnection = std::map<StreamId, Kept>;

    void send_again(TimePoint now, ByConnection::iterator kept);

    Context& context_;
    Outbox& outbox_;
    // Answers that have probably arrived must not use up the room of those that wait to be sent.
    const Quota quota_{{.messages = 1'024, .bytes = context_.limits.held_bytes / 8}};
    ByConnection kept_;
    bool is_draining_ = false;
};

}  // namespace memberlist::messaging
