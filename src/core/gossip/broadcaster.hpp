// Broadcaster: queues messages about members for gossip. Go: broadcast.go.
#pragma once

#include <optional>
#include <string_view>
#include <type_traits>

#include "core/state/node_context.hpp"
#include "core/state/versions.hpp"

namespace memberlist::core {

class Broadcaster {
public:
    explicit Broadcaster(NodeContext& context) : context_(context) {}

    // Replaces the message queued about `name`, if any. `waiter` ends when the message has been
    // sent often enough or replaced.
    template <class Message>
    void broadcast(TimePoint now, std::string_view name, const Message& message,
                   const std::optional<OpId>& waiter = std::nullopt) {
        encoded_.clear();
        wire::encode(message, encoded_);
        if (encoded_.size() <= context_.budget.message_bytes_max()) {
            return count_drops(
                [&] { context_.broadcasts.add(now, name, encoded_, urgency_of(message), waiter); });
        }
        // A message that fits no packet would stay in the queue for ever, so drop it. The next
        // push/pull carries the news instead.
        context_.broadcasts.remove(name);
        if (waiter) context_.broadcasts.finish_unsent(*waiter);
        context_.peer_log.drop(Errc::message_too_large, "news about a node does not fit a packet",
                               {{"node", name}, {"bytes", encoded_.size()}});
    }

    // Like broadcast(), for an alive message whose fields equal those of `member`. The queue shares
    // the description, which takes a fraction of the memory of an encoded copy. That matters
    // because a node that joins queues an alive message for each member of the cluster.
    void broadcast_alive(TimePoint now, const Description& member, std::uint32_t name_hash,
                         const wire::Alive& alive, const std::optional<OpId>& waiter) {
        const std::size_t bytes = wire::encoded_size(alive);
        const bool has_more_versions = alive.versions.bytes.size() != version_bytes({}).size();
        if (waiter || has_more_versions || bytes > context_.budget.message_bytes_max())
            return broadcast(now, member.name(), alive, waiter);
        count_drops([&] {
            context_.broadcasts.add_alive(now, member, name_hash, alive.incarnation, bytes,
                                          urgency_of(alive));
        });
    }

    // Call it when the message queued about `name` refutes a suspicion. A node that misses the
    // refutation declares a running member dead, because Go refutes only once. So while packets get
    // lost, we send the message twice as often, unless the repeats would crowd out other news.
    void mark_refutation(std::string_view name) {
        constexpr double notable_loss = 0.05;
        if (context_.config.repeats_refutations && context_.answers.loss() > notable_loss &&
            context_.broadcasts.news_bytes() <= context_.budget.packet_bytes())
            context_.broadcasts.send_twice_as_often(name);
    }

    // Call it when the message queued about `name` announces a join. Messages about joins can
    // overtake each other, so we may yet learn of a closer successor in the gossip ring, which
    // needs the message, too. A limit of two transmissions (Config::local() below ten members)
    // would be used up by then, so we double it. Go's aliveNode (state.go) has one limit for all
    // messages.
    void mark_join(std::string_view name) {
        if (context_.config.gossips_along_ring &&
            retransmit_limit(context_.config.retransmit_mult, context_.members.size()) <= 2)
            context_.broadcasts.send_twice_as_often(name);
    }

private:
    template <class Add>
    void count_drops(const Add& add) {
        const std::uint64_t dropped_before = context_.broadcasts.dropped();
        add();
        const std::uint64_t dropped = context_.broadcasts.dropped() - dropped_before;
        if (dropped > 0) context_.metrics.count(metric_of<&Stats::broadcasts_dropped>, dropped);
    }

    template <class Message>
    Urgency urgency_of(const Message& message) const {
        if (!context_.config.urgent_news_first) return Urgency::patient;
        if (context_.is_self(message.node)) return Urgency::own;
        if constexpr (std::is_same_v<Message, wire::Alive>) {
            return Urgency::prompt;
        } else {
            const bool is_accusation = message.node != message.from;
            return is_accusation ? Urgency::patient : Urgency::prompt;
        }
    }

    NodeContext& context_;
    Bytes encoded_;  // scratch buffer, kept to avoid allocations
};

}  // namespace memberlist::core
