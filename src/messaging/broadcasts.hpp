// Broadcasts: sends this node's broadcasts, and decides which received broadcasts are delivered.
//
// A broadcast of ours waits in a backlog, oldest first, and is then under way until it leaves the
// gossip queue. Only a few packets of ours at a time are "owed", which means that they lack their
// first transmits (see TopicQueue). They share the queue with those of the other members, so all
// senders slow down to what the cluster can carry, and none waits for optional repeats. A broadcast
// gets its number when it leaves the backlog, so one that is replaced there uses up none. Not
// thread-safe, except where TopicNumbers is.
#pragma once

#include <set>

#include "base/rate_limit.hpp"
#include "messaging/topic_broadcasts.hpp"
#include "messaging/topic_numbers.hpp"

namespace memberlist::messaging {

class Broadcasts {
public:
    // How far apart the numbers of our broadcasts in gossip may be. Go programs remember a
    // sender's last 1,024 numbers, and drop older broadcasts.
    static constexpr std::uint64_t numbers_under_way = 1'000;
    static constexpr std::size_t owed_packets = 3;

    // `context` and `outbox` must outlive this object. `message_bytes_max` is the size of the
    // largest message that fits a gossip packet.
    Broadcasts(Context& context, Outbox& outbox, std::size_t message_bytes_max)
        : context_(context),
          owed_bytes_max_(owed_packets * message_bytes_max),
          gossip_(context.limits.broadcasts, message_bytes_max, context.hash_key),
          numbers_(context, outbox, gossip_) {}

    // Queues an encoded broadcast of ours. Its number is overwritten when it leaves the backlog.
    void add(TimePoint now, Bytes message, Quota::Share share);
    // Returns whether to deliver a member's broadcast. A new broadcast is also queued for gossip.
    bool accept(TimePoint now, const TopicEnvelope& envelope, const UserMessage& message);
    // Forgets the broadcast numbers seen from the member, because a member that returns may start
    // counting anywhere.
    void forget(const std::string& member);

    // Appends the broadcasts for one gossip packet to `out`, like Delegate::broadcasts().
    void take(std::size_t overhead, std::size_t limit, std::uint32_t transmit_limit, std::vector<Bytes>& out);
    bool needs_gossip_rounds() const { return gossip_.size() + backlog_.size() > 0 && !numbers_.is_muted(); }
    // Logs a warning, at most once a minute, if broadcasts are late or dropped. Call it after each
    // step of the node.
    void warn_if_behind(TimePoint now);

    MessageId last_message_id() const { return last_message_id_; }
    // Whether a broadcast of ours, up to this id, has not been gossiped often enough yet.
    bool has_any_up_to(MessageId message_id) const;
    // How many of our broadcasts have never been sent, and still may be.
    std::size_t unsent_count() const;
    // Drops and counts our broadcasts that have never been sent. Returns how many.
    std::size_t drop_unsent();

    TopicNumbers& numbers() { return numbers_; }

private:
    struct Waiting {
        Bytes message;
        Quota::Share share;
        std::string slot;  // the topic and the key; empty without a key
        TimePoint since;
    };
    struct UnderWay {
        MessageId message_id = 0;
        std::size_t bytes = 0;
        std::uint32_t transmits = 0;
    };

    void admit();
    void update();

    Context& context_;
    const std::size_t owed_bytes_max_;
    TopicBroadcasts gossip_;
    TopicNumbers numbers_;
    std::map<MessageId, Waiting> backlog_;
    std::map<std::string, MessageId> by_slot_;
    std::map<std::uint64_t, UnderWay> under_way_;  // our broadcasts in the gossip queue, by number
    std::vector<OpId> finished_;                   // scratch space of update()
    MessageId last_message_id_ = 0;
    std::uint64_t unsent_dropped_ = 0;
    TimePoint last_step_{};
    TimePoint silent_until_{};  // warn_if_behind() logs nothing before this time
    std::uint64_t drops_reported_ = 0;
    // The senders whose stale broadcasts we have already warned about.
    std::set<std::string, std::less<>> stale_senders_;
    RateLimit clock_warnings_{1, std::chrono::minutes(1)};
};

}  // namespace memberlist::messaging
