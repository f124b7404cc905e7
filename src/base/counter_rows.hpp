// One row for each number in Stats. The JSON, the text for Prometheus, the names that a MetricsSink
// receives and the OpenAPI file are made from the rows.
//
// To add a counter: add its field to Stats and its row here, and call count<&Stats::field>()
// (counters.hpp).
#pragma once

#include <cstdint>
#include <string_view>
#include <variant>

#include "memberlist/stats.hpp"

namespace memberlist {

struct CounterRow {
    enum Kind : std::uint8_t {
        counter,
        gauge,         ///< Reported to the sink by the code that changes it.
        polled_gauge,  ///< Reported to the sink every Config::queue_check_interval.
        node_state,    ///< Part of one gauge, in which the label "node_state" is the row's name.
    };
    // A pointer to a field of Stats. std::size_t and the fixed-width types are aliases of these
    // fundamental types.
    using Field = std::variant<unsigned Stats::*, unsigned long Stats::*, unsigned long long Stats::*,
                               Duration Stats::*>;

    // Returns this row's field of `stats`. Durations are in milliseconds.
    std::uint64_t value_in(const Stats& stats) const {
        return std::visit([&](auto member) { return number(stats.*member); }, field);
    }

    Field field;
    const char* name = "";  ///< The field's name in JSON.
    /// The name that a MetricsSink receives. For Prometheus, underscores replace the dots.
    std::string_view metric;
    const char* help = "";
    Kind kind = counter;

private:
    static std::uint64_t number(std::uint64_t value) { return value; }
    static std::uint64_t number(Duration value) {
        return static_cast<std::uint64_t>(value / std::chrono::milliseconds(1));
    }
};

// The rows are in the order of the JSON fields. Name a new metric "memberlist." followed by the
// row's name.
inline constexpr CounterRow counter_rows[] = {
    {&Stats::alive, "alive", "memberlist.node.instances", "Nodes in the member table, by state.",
     CounterRow::node_state},
    {&Stats::suspect, "suspect", "memberlist.node.instances", "", CounterRow::node_state},
    {&Stats::unreachable, "unreachable", "memberlist.node.unreachable",
     "Suspected members whose suspicion has expired.", CounterRow::polled_gauge},
    {&Stats::dead, "dead", "memberlist.node.instances", "", CounterRow::node_state},
    {&Stats::left, "left", "memberlist.node.instances", "", CounterRow::node_state},
    {&Stats::lost, "lost", "memberlist.node.lost",
     "Failed nodes that partition healing still tries to reach.", CounterRow::polled_gauge},
    {&Stats::health_score, "health_score", "memberlist.health.score",
     "How unhealthy this node believes itself to be; 0 is healthy.", CounterRow::gauge},
    {&Stats::queued_broadcasts, "queued_broadcasts", "memberlist.queued_broadcasts",
     "Queued gossip messages.", CounterRow::polled_gauge},
    {&Stats::oldest_broadcast_age, "oldest_broadcast_age_ms", "memberlist.oldest_broadcast_age_ms",
     "Current age of the oldest queued gossip message in ms.", CounterRow::polled_gauge},
    {&Stats::queued_topic_broadcasts, "queued_topic_broadcasts", "memberlist.topics.queue",
     "Queued broadcasts on topics.", CounterRow::gauge},

    {&Stats::probes, "probes", "memberlist.probes", "Probes begun."},
    {&Stats::probes_failed, "probes_failed", "memberlist.probes_failed",
     "Probes that ended without an answer."},
    {&Stats::degraded_probes, "degraded_probes", "memberlist.degraded.probe",
     "Probes slowed down because this node doubts its own health."},
    {&Stats::degraded_timeouts, "degraded_timeouts", "memberlist.degraded.timeout",
     "Suspicions that expired before all confirmations arrived."},
    {&Stats::alive_messages, "alive_messages", "memberlist.msg.alive", "Alive messages accepted."},
    {&Stats::suspect_messages, "suspect_messages", "memberlist.msg.suspect", "Suspect messages accepted."},
    {&Stats::dead_messages, "dead_messages", "memberlist.msg.dead",
     "Dead messages accepted, including leaves."},
    {&Stats::refutations, "refutations", "memberlist.refutations",
     "Accusations of this node that it refuted."},
    {&Stats::name_conflicts, "name_conflicts", "memberlist.name_conflicts",
     "Messages that claimed a member's name for another address."},
    {&Stats::corrections, "corrections", "memberlist.corrections",
     "Messages sent directly to a member whose view is out of date."},
    {&Stats::heal_attempts, "heal_attempts", "memberlist.heal_attempts", "Attempts to reach a lost member."},
    {&Stats::join_checks, "join_checks", "memberlist.join_checks",
     "Push/pulls that asked a seed whether it has accepted us."},
    {&Stats::broadcasts_dropped, "broadcasts_dropped", "memberlist.queue.dropped",
     "Gossip messages displaced from the full queue."},
    {&Stats::states_merged, "states_merged", "memberlist.states_merged", "Push/pulls merged."},

    {&Stats::events, "events", "memberlist.events", "Events reported to the application."},
    {&Stats::events_dropped, "events_dropped", "memberlist.events_dropped",
     "Events that the application did not read in time."},
    {&Stats::topic_broadcasts_dropped, "topic_broadcasts_dropped", "memberlist.topics.dropped",
     "Broadcasts on topics that were not passed on."},
    {&Stats::relayed_messages, "relayed_messages", "memberlist.relay.messages",
     "User messages queued for relaying."},
    {&Stats::relayed_messages_dropped, "relayed_messages_dropped", "memberlist.relay.dropped",
     "User messages that were not relayed often enough."},

    {&Stats::datagrams_received, "datagrams_received", "memberlist.datagrams_received",
     "Datagrams received."},
    {&Stats::datagrams_sent, "datagrams_sent", "memberlist.datagrams_sent", "Datagrams sent."},
    {&Stats::datagrams_dropped, "datagrams_dropped", "memberlist.udp.dropped",
     "Datagrams that could not be sent."},
    {&Stats::streams_accepted, "streams_accepted", "memberlist.tcp.accept", "Streams accepted."},
    {&Stats::streams_dialed, "streams_dialed", "memberlist.streams_dialed",
     "Streams dialed, including failed attempts."},
    {&Stats::user_messages_received, "user_messages_received", "memberlist.user_messages_received",
     "User messages received in packets and over streams."},
    {&Stats::user_messages_sent, "user_messages_sent", "memberlist.user_messages_sent",
     "User messages sent to a single node."},
    {&Stats::posts_failed, "posts_failed", "memberlist.topics.posts_failed",
     "Posted messages, requests and replies that were given up."},
    {&Stats::requests, "requests", "memberlist.requests", "Requests sent."},
    {&Stats::requests_failed, "requests_failed", "memberlist.requests_failed",
     "Requests that were sent and ended without a reply."},
    {&Stats::requests_repeated, "requests_repeated", "memberlist.requests_repeated",
     "Requests repeated on a connection, because their packet was not answered soon."},
    {&Stats::requests_open, "requests_open", "memberlist.requests_open",
     "Our requests that wait for their replies.", CounterRow::polled_gauge},
    {&Stats::requests_unanswered, "requests_unanswered", "memberlist.requests_unanswered",
     "Received requests that wait for their handlers or for our answers.", CounterRow::polled_gauge},
    {&Stats::requests_refused, "requests_refused", "memberlist.requests_refused",
     "Received requests that were refused, because this node was overloaded or leaving."},
    {&Stats::requests_expired, "requests_expired", "memberlist.requests_expired",
     "Received requests whose callers stopped waiting before we had answered."},
    {&Stats::encryptions, "encryptions", "memberlist.encryptions",
     "Packets and stream messages encrypted, each with a random nonce."},
};

// `row_of` is the index of a Stats field in `counter_rows`, and `metric_of` is the name of that
// field's metric. A field without a row does not compile.
template <auto field>
inline constexpr std::size_t row_of = [] {
    std::size_t index = 0;
    while (counter_rows[index].field != CounterRow::Field(field)) ++index;
    return index;
}();
template <auto field>
inline constexpr std::string_view metric_of = counter_rows[row_of<field>].metric;

}  // namespace memberlist
