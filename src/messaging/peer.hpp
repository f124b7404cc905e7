// Peer: the messages that wait for streams to one member, and our connection to it.
//
// The connection carries one batch at a time, and a message stays queued until it is confirmed. If
// the connection breaks, the next one carries the same messages, provided that the member has not
// restarted. A member that closes the connection without a greeting, as Go does, gets a stream per
// message. Not thread-safe.
#pragma once

#include <vector>

#include "base/rate_limit.hpp"
#include "messaging/context.hpp"
#include "messaging/message_queue.hpp"

namespace memberlist::messaging {

// What all peers share.
struct PeerCommons {
    // Half of what a node may dial. The protocol needs the other half.
    static constexpr std::size_t streams_max = 128;

    struct Single {
        std::string member;
        Ticket ticket = 0;
    };
    struct NewRun {
        std::string member;
        std::uint64_t run = 0;
        bool is_news = false;  // no event has told the application
    };

    explicit PeerCommons(Context& shared) : context(shared) {}
    bool has_free_stream() const { return connections.size() + singles.size() < streams_max; }
    // Queues a copy of the message among the packets.
    void add_copy(const Outgoing& message) { packets.add(++last_ticket, {message.to, message.message}); }

    Context& context;
    Ticket last_ticket = 0;
    std::deque<Outcome> outcomes;
    std::deque<NewRun> new_runs;
    MessageQueue packets{outcomes};
    std::map<StreamId, std::string> connections;
    std::map<OpId, Single> singles;  // streams that carry one message
};

class Peer {
public:
    static constexpr Duration idle_time = std::chrono::seconds(30);
    // Per quarter of a second. More, from many senders, would fill the member's socket buffer.
    static constexpr std::size_t burst_packets = 16;
    // A member may refuse a crowd (NodeLimits::accepted_streams_per_source).
    static constexpr std::size_t singles_max = 16;

    // `commons` outlives this object.
    Peer(PeerCommons& commons, Node member) : commons_(commons), member_(std::move(member)) {}

    // Queues the message here, or among the packets.
    void add(TimePoint now, Ticket ticket, Outgoing message);
    // Learns the member's run, even if there is nothing to send.
    void check_run(TimePoint now) {
        wants_run_ |= !takes_singles(now) && (knows_run() || now >= packets_until_);
    }
    // Its incarnation has risen, perhaps because it has restarted.
    void on_renewed();
    void on_gone(bool has_left);

    void on_frame(TimePoint now, BytesView frame);
    void on_closed(TimePoint now, const Error& why);
    void on_written(OpId single, Ticket ticket, const Error& result);

    // Sends what can be sent. With `must_yield`, gives up a connection that has had a turn. Returns
    // false if it needs a stream and none is free.
    bool advance(TimePoint now, Wire& wire, bool must_yield);
    // When to call advance() again, if nothing else happens.
    TimePoint next_deadline(TimePoint now) const;

    // Whether it has lately accepted a connection and closed it, as Go does.
    bool takes_singles(TimePoint now) const { return now < singles_until_; }
    MessageQueue& queue() { return queue_; }
    const MessageQueue& queue() const { return queue_; }
    bool is_unused() const { return phase_ == Phase::closed && singles_.empty() && !has_work(); }
    bool is_idle() const { return phase_ == Phase::ready && !has_work(); }
    bool knows_run() const { return run_ != 0 && !was_gone_; }

private:
    enum class Phase : std::uint8_t { closed, dialing, connected, greeted, sending, ready, closing };

    bool has_work() const { return wants_run_ || !queue_.empty(); }
    bool is_waiting() const {
        return phase_ == Phase::dialing || phase_ == Phase::connected || phase_ == Phase::sending;
    }
    TimePoint stalls_at() const { return waiting_since_ + 2 * commons_.context.probe_timeout; }
    bool prefers_connection(TimePoint now, const Outgoing& message);
    void on_greeting(TimePoint now, const Greeting& greeting);
    void on_confirmation(TimePoint now, BytesView verdicts);
    void on_run(std::uint64_t run);
    void fall_back_to_packets(TimePoint now);
    void divert_calls();
    bool diverts(Outgoing& message);
    void give_up(const Error& why);
    bool dial(TimePoint now, Wire& wire);
    void send_batch(TimePoint now, Wire& wire);
    bool send_singles(TimePoint now, Wire& wire);
    void forget_connection();

    PeerCommons& commons_;
    Node member_;
    MessageQueue queue_{commons_.outcomes};
    std::uint64_t run_ = 0;  // 0: unknown
    bool wants_run_ = false;
    bool was_gone_ = false;  // since its last greeting

    Phase phase_ = Phase::closed;
    StreamId connection_{};
    Tokens tokens_;
    std::vector<Ticket> batch_;
    TimePoint last_heard_{};
    TimePoint waiting_since_{};  // for a greeting, a confirmation or the newest single
    bool is_stalled_ = false;
    TimePoint paused_until_ = TimePoint::min();
    unsigned breaks_ = 0;    // of connections, since the last confirmation
    unsigned refusals_ = 0;  // of batches, in a row

    RateLimit packet_rate_{burst_packets, std::chrono::milliseconds(250)};
    TimePoint busy_until_ = TimePoint::min();     // small messages take the connection
    TimePoint packets_until_ = TimePoint::min();  // they do not, because it has failed
    TimePoint singles_until_ = TimePoint::min();
    std::map<OpId, Ticket> singles_;
    Ticket last_single_ = 0;
    Ticket last_bulk_ = 0;
};

}  // namespace memberlist::messaging
