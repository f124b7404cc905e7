// PeerCommons: holds the queues and the streams that the Peer objects of all members share. Not
// thread-safe.
#pragma once

#include "base/rate_limit.hpp"
#include "messaging/context.hpp"
#include "messaging/message_queue.hpp"
#include "messaging/socket_budget.hpp"

namespace memberlist::messaging {

struct PeerCommons {
    // Streams to dead members last until their timeouts, and must not use up the streams that live
    // members need. So only this many dials may be slow, and a member gets a second one-shot stream
    // only while fewer than this many one-shot streams are open in all.
    static constexpr std::size_t doubtful_streams_max = 48;

    struct Restart {
        std::string member;
        std::uint64_t boot_id = 0;
        bool is_news = false;  // no membership event has told the application of the restart
    };

    explicit PeerCommons(Context& shared) : context(shared) {}
    bool has_free_stream() const {
        return connections.size() + one_shots.size() < context.host.streams_max();
    }
    // Queues a copy of the message among the packets.
    void add_copy(const Outgoing& message) {
        packets.add(++last_message_id, {.to = message.to,
                                        .message = message.message,
                                        .kind = message.kind,
                                        .traffic = message.traffic,
                                        .fit = message.fit,
                                        .deadline = message.deadline});
    }

    Context& context;
    MessageId last_message_id = 0;
    std::deque<Outcome> outcomes;
    std::deque<Restart> restarts;
    MessageQueue packets{outcomes};
    RateLimit send_budget{socket_budget::own_bytes, socket_budget::drain_time};
    MessageQueue local{outcomes};  // messages from this node to itself
    std::map<StreamId, std::string> connections;
    std::set<StreamId> slow_dials;             // connections whose greeting is or was late
    std::vector<StreamId> abandoned;           // connections that the next flush closes
    std::map<OpId, std::string> one_shots;     // streams that carry one message or one ping
    std::map<OpId, std::string> window_pings;  // see PacedPackets
};

}  // namespace memberlist::messaging
