// Outbox: holds all messages that wait to be sent to single nodes. It decides which Peer (the
// sender for one member) acts next, and shares the streams among the peers. Nothing is sent before
// flush(). Not thread-safe.
//
// A peer may be due (flush() will advance it), starved (it waits for a free stream), both or
// neither. These always hold:
// - A peer is at most once in `due_` and in `starved_`, as its two flags say.
// - A peer has at most one timer and one connection.
// - Slow dials are among the connections, and stay within their limit.
#pragma once

#include "base/deadline_index.hpp"
#include "messaging/introductions.hpp"
#include "messaging/peer.hpp"

namespace memberlist::messaging {

class Outbox {
public:
    // The most packets that one flush() sends, and the most peers that it advances. This bounds the
    // time of a flush(), so that probes do not wait.
    static constexpr std::size_t sends_per_flush = 64;

    explicit Outbox(Context& context) : commons_(context) {}

    MessageId add(TimePoint now, Outgoing message);
    // Queues a packet that the library itself sends, such as a refusal. Drops it if the quota of
    // packets is full.
    void add_notice(TimePoint now, Node to, Bytes message);
    void withdraw(const std::string& member, MessageId message_id, const Error& why);
    // For a shutdown: copies the small messages that wait for connections into packets, and ends
    // all pacing.
    void copy_to_packets();
    // Fails the chosen messages up to the id `last` in all queues, and returns their number.
    std::size_t fail_if(const Error& why, FunctionRef<bool(const Outgoing&)> is_chosen, MessageId last);

    // What the member is known to support. Null if no message to the member has needed a Peer yet.
    Capabilities* capabilities_of(std::string_view member);

    // The member's queue for its connection, if that has one message, and that message would
    // overtake no other by going out at once. Otherwise null.
    MessageQueue* queue_with_one_message(std::string_view member);

    void hang_up_if_idle(TimePoint now, std::string_view member);
    void on_joined(TimePoint now, std::string_view member) {
        introductions_.on_joined(now, member == commons_.context.name);
    }

    // Each of these calls the function of the same name on the Peer concerned.
    void check_for_restart(TimePoint now, const Node& member);
    void on_renewed(std::string_view member);
    void on_gone(TimePoint now, const std::string& member, bool has_left);
    BytesView on_frame(TimePoint now, StreamId connection, BytesView frame, std::size_t wire_bytes = 0);
    void hang_up(TimePoint now, StreamId connection);
    void on_closed(TimePoint now, StreamId connection, const Error& why);
    void on_one_shot_over(TimePoint now, OpId stream, const Error& result);

    void flush(TimePoint now, Wire& wire);
    // Whether peers, packets or outcomes wait to be processed.
    bool has_work() const;
    // TimePoint::min() if has_work(); max() if no timer is set either.
    TimePoint next_deadline() const;

    MessageId last_message_id() const { return commons_.last_message_id; }
    bool has_any_up_to(MessageId message_id) const;
    // Calls `matches` for the messages up to that id, until it returns true.
    bool has_any_up_to(MessageId message_id, FunctionRef<bool(const Outgoing&)> matches) const;
    bool has_packets() const { return !commons_.packets.empty(); }
    // The outbox only fills these queues. Its owner takes their entries.
    MessageQueue& local() { return commons_.local; }
    std::deque<Outcome>& outcomes() { return commons_.outcomes; }
    const std::deque<Outcome>& outcomes() const { return commons_.outcomes; }
    std::deque<PeerCommons::Restart>& restarts() { return commons_.restarts; }

private:
    struct Entry {
        Entry(PeerCommons& commons, const Node& member) : name(member.name), peer(commons, member) {}

        std::string name;
        Peer peer;
        TimerId timer;
        bool is_due = false;
        bool is_starved = false;
    };

    Entry& entry_of(const Node& member);
    // Marks the peer as due, so that the next flush() advances it, and returns it.
    Peer& touch(Entry& entry);
    Peer* touch(std::string_view member);
    Peer* touch(StreamId connection);
    Bytes preface_of(TimePoint now, const Outgoing& packet) const;
    void advance(TimePoint now, Entry& entry, Wire& wire);
    void assert_invariants() const;
    void warn_of_redials();
    void serve_starved(TimePoint now, Wire& wire);

    PeerCommons commons_;
    Introductions introductions_;
    // By name. The Peer of a node that is not a member is kept only while it has work.
    std::map<std::string, Entry, std::less<>> peers_;
    std::deque<Entry*> due_;
    std::deque<Entry*> starved_;  // peers that wait for a free stream
    DeadlineIndex<Entry*> timers_;
    bool has_warned_of_redials_ = false;
};

}  // namespace memberlist::messaging
