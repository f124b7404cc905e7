// Broadcasts: what is to be gossiped, by priority: intents, queries, user events (Go: delegate.go
// GetBroadcasts). Not thread-safe.
#pragma once

#include <iterator>
#include <utility>
#include <vector>

#include "memberlist/broadcast_queue.hpp"
#include "serf/core/config.hpp"
#include "serf/core/limit_warnings.hpp"
#include "serf/core/outputs.hpp"

namespace memberlist::serf {

class Broadcasts {
public:
    // `outputs` and `warnings` outlive this object.
    Broadcasts(const CoreConfig& config, Outputs& outputs, LimitWarnings& warnings)
        : outputs_(outputs),
          warnings_(warnings),
          intents_(config.retransmit_mult, intent_limits(config)),
          queries_(config.retransmit_mult, limits(config)),
          events_(config.retransmit_mult, limits(config)) {}

    void queue_intent(BytesView message) { add(intents_, message); }
    // Reports IntentSent when the message has been sent as many times as it takes.
    void queue_intent(BytesView message, LamportTime time) {
        add(intents_, message, [this, time](BroadcastEnd end) {
            outputs_.push_back(IntentSent{time, end == BroadcastEnd::sent});
        });
    }
    void queue_query(BytesView message) {
        if (!add(queries_, message)) warnings_.note(Limit::gossiped_query);
    }
    void queue_event(BytesView message) {
        if (!add(events_, message)) warnings_.note(Limit::gossiped_event);
    }

    // As Delegate::broadcasts().
    std::vector<Bytes> take(std::size_t overhead, std::size_t limit, std::size_t members) {
        std::vector<Bytes> all;
        const std::size_t whole = limit;
        for (BroadcastQueue* const queue : {&intents_, &queries_, &events_}) {
            // A queue that only ever saw what the others left would take its messages for too
            // large.
            const std::size_t room = queue->size() == 0 ? whole : limit;
            for (Bytes& message : queue->take(overhead, room, members)) {
                limit -= message.size() + overhead;
                all.push_back(std::move(message));
            }
        }
        return all;
    }

    bool empty() const { return intents() + queries() + events() == 0; }
    std::size_t intents() const { return intents_.size(); }
    std::size_t queries() const { return queries_.size(); }
    std::size_t events() const { return events_.size(); }

private:
    // Go prunes its queues to 4096 messages now and then.
    static BroadcastQueueLimits limits(const CoreConfig& config) {
        return {.messages = 4'096, .message_bytes = config.gossip_bytes_max};
    }
    // Each member of a large cluster may have an intent under way. Consul allows two per member.
    static BroadcastQueueLimits intent_limits(const CoreConfig& config) {
        return {.messages = 32'768, .bytes = std::size_t{4} << 20, .message_bytes = config.gossip_bytes_max};
    }

    // Returns false if the message does not fit into a packet.
    bool add(BroadcastQueue& queue, BytesView message, BroadcastFinished on_finished = nullptr) {
        const std::uint64_t dropped = queue.dropped();
        const bool fits = queue.queue_unique(message, std::move(on_finished)).has_value();
        if (queue.dropped() != dropped) warnings_.note(Limit::gossip_queue);
        return fits;
    }

    Outputs& outputs_;
    LimitWarnings& warnings_;
    BroadcastQueue intents_;
    BroadcastQueue queries_;
    BroadcastQueue events_;
};

}  // namespace memberlist::serf
