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

    // Refuses new requests, and waits until `deadline` at most for the work that is open now.
    void begin_drain(TimePoint now, TimePoint deadline);
    bool is_draining() const { return drain_.has_value(); }
    // Whether begin_drain() has been called, and the work that it waits for is done.
    bool is_drained(TimePoint now);
    // If the deadline has passed, drops, counts and logs what the drain was still waiting for.
    void end_drain(TimePoint now);
    // Ends all operations with `shutting_down`, and counts and logs what was not sent.
    void stop();

    // --- what the cluster did ---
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

private:
    struct Send {
        std::string member;
        MessageId message_id = 0;
    };
    // A drain finishes our work before a leave, in two phases. While `has_requests` is set, the
    // drain waits for handlers and open requests, because they queue more messages. Then it waits
    // for the messages and broadcasts queued up to that moment. It ignores later messages, or a
    // node that keeps sending would never be done.
    struct Drain {
        TimePoint began;
        TimePoint deadline;
        bool has_requests = true;
        MessageId last_message = 0;
        MessageId last_broadcast = 0;
    };

    bool has_work_for(Drain& drain);
    void report_outcomes();
    void report(const Outcome& outcome);
    void drop_unsent(std::string_view cause, FunctionRef<bool(const Outgoing&)> is_dropped);

    Context& context_;
    Outbox outbox_{context_};
    Deliveries deliveries_{context_.limits.held_bytes};
    Calls calls_{context_, outbox_};
    Responder responder_{context_, outbox_, deliveries_};
    Broadcasts broadcasts_;
    Receiver receiver_{context_, broadcasts_, calls_, responder_, deliveries_};
    Inbox inbox_{context_, receiver_, deliveries_};
    Loopback loopback_{context_, outbox_.local(), receiver_, deliveries_};
    std::map<OpId, Send> sends_;
    std::optional<Drain> drain_;
};

}  // namespace memberlist::messaging
