// PeerCommons: the queues and the streams that all peers share. Not thread-safe.
#pragma once

#include "messaging/context.hpp"
#include "messaging/message_queue.hpp"

namespace memberlist::messaging {

struct PeerCommons {
    // Streams to dead members last until their timeouts. So that places are left for live ones,
    // only this many may be slow dials, and only as many may be one of several to the same member.
    static constexpr std::size_t doubtful_streams_max = 48;

    struct Restart {
        std::string member;
        std::uint64_t boot_id = 0;
        bool is_news = false;  // no event has told the application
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
    MessageQueue local{outcomes};  // to this node
    std::map<StreamId, std::string> connections;
    std::set<StreamId> slow_dials;          // among the connections
    std::vector<StreamId> abandoned;        // for the next flush to close
    std::map<OpId, std::string> one_shots;  // streams that carry one message or one ping
};

}  // namespace memberlist::messaging
