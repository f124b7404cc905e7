// Messaging: sends and receives messages, requests and broadcasts on topics. It is a state machine,
// without sockets, threads or a clock.
//
// The owner (api/messenger) reports inputs as they come. When next_deadline() has passed, the owner
// takes a "turn": it calls deliver_next() for as long as it can afford, then advance(), and flush()
// if has_output(). Not thread-safe.
//
// Messaging is running, draining before a leave (see Drain), or stopped.
#pragma once

#include "messaging/inbox.hpp"
#include "messaging/loopback.hpp"

namespace memberlist::messaging {

// The ids of the latest message and the latest broadcast at some moment.
struct LastIds {
    MessageId message = every_message;
    MessageId broadcast = every_message;
};

class Messaging {
public:
    // `context` outlives this object. `gossip_bytes_max`: the size of the largest broadcast.
    Messaging(Context& context, std::size_t gossip_bytes_max)
        : context_(context), broadcasts_(context, outbox_, gossip_bytes_max) {}

    // --- what the application wants ---
    // Queues a message. If the message has an operation, Host::finish() reports the outcome.
    // Otherwise, a failure is counted and logged.
    void send(TimePoint now, Outgoing message);
    // Sends a request. Unless this returns an error, Host::finish() later reports the reply or the
    // failure.
    Result<void> request(TimePoint now, Outgoing message);
    // Cancels a send or a request. Returns false if the operation is neither.
    bool cancel(OpId operation);

    // Refuses new requests, and waits until `end_of_patience` at most for the work that is open
    // now. After that, and until `deadline`, it waits only for what it sends to alive members.
    void begin_drain(TimePoint now, TimePoint end_of_patience, TimePoint deadline);
    // Whether begin_drain() has been called, and the work that it waits for is done.
    bool is_drained(TimePoint now);
    // If its patience has ended, drops, counts and logs what the drain was still waiting for.
    // Returns the number of broadcasts among that.
    std::size_t end_drain(TimePoint now);
    LastIds last_ids() const { return {outbox_.last_message_id(), broadcasts_.last_message_id()}; }
    // Whether a post to an alive member, up to this id, has not been seen to arrive.
    bool has_open_posts(MessageId last) const;
    // The posts that have failed since begin_drain(), or have not been seen to arrive. Those to a
    // member that has announced its own leave do not count, because it wants no more.
    std::size_t lost_posts() const;
    // Call it when the leave is over.
    void forget_lost_posts() { failed_posts_.reset(); }
    // These three are for a node that has left, and so is no longer among its members.
    bool has_broadcasts_to_send() const { return has_members() && broadcasts_.unsent_count() > 0; }
    // The last member of a cluster loses no broadcast, but a node that has not reached it yet does.
    std::size_t unsent_broadcasts() const {
        return has_members() || !context_.host.is_ready() ? broadcasts_.unsent_count() : 0;
    }
    bool may_get_requests() const { return has_members() && responder_.has_callers(); }
    // Ends all operations with `shutting_down`, and counts and logs what was not sent.
    void stop();

    // --- what the cluster did ---
    // A frame has come on a connection that we have dialed. `wire_bytes` is the size that our last
    // frame had on the wire.
    void on_dialed_frame(TimePoint now, StreamId connection, const SocketAddress& from, BytesView frame,
                         std::size_t wire_bytes);
    void on_joined(TimePoint now, const std::string& member);
    void on_gone(TimePoint now, const NodeLeft& event);
    // Expires what has waited too long, and renews rate limits. Call it after each step of the
    // node.
    void expire(TimePoint now);

    // --- a turn ---
    // Calls one handler or completion. Returns false if nothing was waiting for the application.
    bool deliver_next(TimePoint now) { return receiver_.deliver_next(now); }
    // Acts on deadlines and outcomes.
    void advance(TimePoint now);
    bool has_output(TimePoint now) const { return outbox_.next_deadline() <= now || inbox_.has_work(); }
    void flush(TimePoint now, Wire& wire);
    // When the owner should next call deliver_next(), advance() and flush(). TimePoint::max() if
    // there is nothing to do.
    TimePoint next_deadline() const;

    // These give access to the parts, so that the owner can report an input that concerns only one
    // part directly to that part.
    Outbox& outbox() { return outbox_; }
    Inbox& inbox() { return inbox_; }
    Responder& responder() { return responder_; }
    Broadcasts& broadcasts() { return broadcasts_; }
    Receiver& receiver() { return receiver_; }
    const Deliveries& deliveries() const { return deliveries_; }

private:
    struct Send {
        std::string member;
        MessageId message_id = 0;
    };
    // A drain finishes our work before a leave. It ignores the messages that are queued after its
    // first phase, or a node that keeps sending would never be done.
    struct Drain {
        enum class Phase : std::uint8_t {
            requests,  ///< It waits for handlers and open requests, because they queue messages.
            messages,  ///< It waits for the messages and broadcasts up to `last`.
            overtime,  ///< As before, but its patience has ended, so only alive members count.
        };
        TimePoint began;
        TimePoint end_of_patience;
        TimePoint deadline;
        LastIds last;
        Phase phase = Phase::requests;
    };

    bool has_work_for(TimePoint now, Drain& drain);
    bool has_members() const { return context_.host.member_count() > 0; }
    bool wants_posts(const std::string& member) const;
    bool has_broadcasts_for_members(MessageId last) const;
    bool is_for_alive_member(const Outgoing& message) const;
    void report_outcomes();
    void report(const Outcome& outcome);
    void report_drops(std::string_view cause, std::size_t messages, std::size_t broadcasts);

    Context& context_;
    Outbox outbox_{context_};
    Deliveries deliveries_{context_.limits.held_bytes};
    Calls calls_{context_, outbox_};
    Responder responder_{context_, outbox_, deliveries_};
    Broadcasts broadcasts_;
    Receiver receiver_{context_, broadcasts_, calls_, responder_, deliveries_};
    EnclosedAnswers enclosed_{context_, outbox_};
    Inbox inbox_{context_, receiver_, deliveries_, enclosed_};
    Loopback loopback_{context_, outbox_.local(), receiver_, deliveries_};
    std::map<OpId, Send> sends_;
    std::optional<Drain> drain_;
    // By member. Kept only during a leave.
    std::optional<std::map<std::string, std::size_t>> failed_posts_;
};

}  // namespace memberlist::messaging
