// Peer: queues the messages to one member that need a TCP stream or pacing, and sends them. It acts
// on what Link and choose_path() decide.
//
// A message stays queued until it is confirmed. If the connection breaks, the next one carries the
// same messages, provided that the member has not restarted. Not thread-safe.
//
// The states of the connection are those of Link. Between calls, these always hold:
// - `connection_` is set exactly while Link has a connection, and PeerCommons then lists it.
// - Once the member has greeted us on a connection, that no longer counts as a slow dial.
#pragma once

#include "base/rate_limit.hpp"
#include "messaging/batches.hpp"
#include "messaging/link.hpp"
#include "messaging/one_shot_streams.hpp"
#include "messaging/paced_packets.hpp"

namespace memberlist::messaging {

class Peer {
public:
    // How many small messages may go to the member as packets in a quarter of a second. If many
    // senders sent more, they would fill the member's socket buffer.
    static constexpr std::size_t burst_packets = 16;

    // `commons` outlives this object.
    Peer(PeerCommons& commons, Node member) : commons_(commons), member_(std::move(member)) {}

    // Chooses the message's path, and queues the message for that path.
    void add(TimePoint now, MessageId message_id, Outgoing message);
    // Makes this peer contact the member even if there is nothing to send, because the boot id in a
    // greeting reveals a restart.
    void check_for_restart(TimePoint now);
    // The member's incarnation has risen, perhaps because it has restarted.
    void on_renewed();
    void on_gone(TimePoint now, bool has_left);

    // Returns the answer that the frame encloses, if any. `wire_bytes` is the size that our last
    // frame had on the wire.
    BytesView on_frame(TimePoint now, BytesView frame, std::size_t wire_bytes);
    // Closes the connection, so that the member sends its last enclosed answer again.
    void hang_up(TimePoint now);
    void on_closed(TimePoint now, const Error& why);
    // A stream with one message or one ping has ended.
    void on_one_shot_over(TimePoint now, OpId stream, const Error& result);

    // Sends what can be sent. `must_yield` says that other peers wait for a stream, so the
    // connection is closed between two batches. Returns false if this peer needs a stream and none
    // is free.
    bool advance(TimePoint now, Wire& wire, bool must_yield);
    // When to call advance() again, if nothing else happens.
    TimePoint next_deadline(TimePoint now) const;

    MessageQueue& queue() { return queue_; }
    const MessageQueue& queue() const { return queue_; }
    PacedPackets& paced() { return paced_; }
    const PacedPackets& paced() const { return paced_; }
    bool is_unused() const {
        return !connection_ && one_shots_.empty() && !has_work() && paced_.queue().empty();
    }
    bool is_idle() const { return link_.state() == Link::State::idle && !has_work(); }
    Capabilities& capabilities() { return capabilities_; }
    const Capabilities& capabilities() const { return capabilities_; }

private:
    bool has_work() const { return wants_greeting_ || !queue_.empty(); }
    Reach reach(TimePoint now) const;
    void note_congestion(TimePoint now, const Outgoing& message);
    void charge_send_budget(TimePoint now, Outgoing& message);
    LinkFacts link_facts(TimePoint now) const;
    MessageQueue& packets_for(const Outgoing& message);
    void send_duplicate(Outgoing& answer);
    void reroute(TimePoint now);
    void on_greeting(TimePoint now, BytesView frame);
    void on_confirmation(TimePoint now, BatchResult result);
    void on_process_known(const Capabilities& before);
    void on_setback(TimePoint now, Link::RetryDecision decision, const Error& why);
    void give_up(TimePoint now, const Error& why);
    bool may_invite_answer(TimePoint now) const;
    bool open_stream(TimePoint now, Wire& wire, Link::Step step);
    void limit_slow_dial(TimePoint now);
    void assert_invariants() const;
    void abandon_connection();
    void forget_connection();

    PeerCommons& commons_;
    Node member_;
    MessageQueue queue_{commons_.outcomes, commons_.context.buffers};
    Capabilities capabilities_;
    Link link_{capabilities_, commons_.context.probe_timeout};
    Batches batches_{commons_.context, queue_};
    OneShotStreams one_shots_{commons_, queue_};
    PacedPackets paced_{commons_};
    std::optional<StreamId> connection_;
    OpId ping_{};
    bool wants_greeting_ = false;
    bool is_doubtful_ = false;  // our last dial was slow, and brought no greeting
    unsigned refusals_ = 0;     // batches in a row that the member has refused

    // How the member could be reached when reroute() last chose between packets and streams.
    Reach routed_for_ = Reach::dialable;
    RateLimit packet_rate_{burst_packets, std::chrono::milliseconds(250)};
    // Until then, small messages take the connection. Set by a burst or a lost request.
    TimePoint congested_until_ = TimePoint::min();
    // Until then, more messages are expected for the connection than one request at a time.
    TimePoint shared_until_ = TimePoint::min();
    MessageId last_bulk_ = 0;
};

}  // namespace memberlist::messaging
