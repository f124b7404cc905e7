#include "status/stats_metrics.hpp"

#include <utility>

#include "status/name_text.hpp"

namespace memberlist::status {

namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;

class Families {
public:
    // Begins a metric. The values that follow belong to it.
    Families& metric(const char* name, MetricType type, const char* help) {
        list_.push_back({.name = name, .help = help, .type = type, .metric = {}});
        return *this;
    }
    Families& value(std::uint64_t value, std::vector<ClientMetric::Label> labels = {}) {
        ClientMetric metric;
        metric.label = std::move(labels);
        const bool is_counter = list_.back().type == MetricType::Counter;
        (is_counter ? metric.counter.value : metric.gauge.value) = static_cast<double>(value);
        list_.back().metric.push_back(std::move(metric));
        return *this;
    }
    void counter(const char* name, const char* help, std::uint64_t total) {
        metric(name, MetricType::Counter, help).value(total);
    }
    void gauge(const char* name, const char* help, std::uint64_t now) {
        metric(name, MetricType::Gauge, help).value(now);
    }

    std::vector<MetricFamily> take() { return std::move(list_); }

private:
    std::vector<MetricFamily> list_;
};

void add_cluster(const Stats& stats, Families& out) {
    out.metric("memberlist_node_instances", MetricType::Gauge, "Nodes in the member table, by state.")
        .value(stats.alive, {{"node_state", "alive"}})
        .value(stats.suspect, {{"node_state", "suspect"}})
        .value(stats.dead, {{"node_state", "dead"}})
        .value(stats.left, {{"node_state", "left"}});
    out.gauge("memberlist_node_unreachable", "Suspected members whose suspicion has expired.",
              stats.unreachable);
    out.gauge("memberlist_node_lost", "Failed nodes that partition healing still tries to reach.",
              stats.lost);
    out.gauge("memberlist_health_score", "How unhealthy this node believes itself to be; 0 is healthy.",
              stats.health_score);
    out.gauge("memberlist_queued_broadcasts", "Queued gossip messages.", stats.queued_broadcasts);
    out.gauge("memberlist_topics_queue", "Queued broadcasts on topics.", stats.queued_topic_broadcasts);
}

void add_protocol(const Stats& stats, Families& out) {
    out.counter("memberlist_msg_alive", "Alive messages accepted.", stats.alive_messages);
    out.counter("memberlist_msg_suspect", "Suspect messages accepted.", stats.suspect_messages);
    out.counter("memberlist_msg_dead", "Dead messages accepted, including leaves.", stats.dead_messages);
    out.counter("memberlist_probes", "Probes begun.", stats.probes);
    out.counter("memberlist_probes_failed", "Probes that ended without an answer.", stats.probes_failed);
    out.counter("memberlist_degraded_probe", "Probes slowed down because this node doubts its own health.",
                stats.degraded_probes);
    out.counter("memberlist_degraded_timeout", "Suspicions that expired before all confirmations arrived.",
                stats.degraded_timeouts);
    out.counter("memberlist_refutations", "Accusations of this node that it refuted.", stats.refutations);
    out.counter("memberlist_name_conflicts", "Messages that claimed a member's name for another address.",
                stats.name_conflicts);
    out.counter("memberlist_queue_dropped", "Gossip messages displaced from the full queue.",
                stats.broadcasts_dropped);
    out.counter("memberlist_topics_dropped", "Broadcasts on topics that were not passed on.",
                stats.topic_broadcasts_dropped);
    out.counter("memberlist_relay_messages", "User messages queued for relaying.", stats.relayed_messages);
    out.counter("memberlist_relay_dropped", "User messages that were not relayed often enough.",
                stats.relayed_messages_dropped);
    out.metric("memberlist_accusations", MetricType::Counter, "Accusations, by the node that made them.");
    for (const AccuserCount& accuser : stats.top_accusers)
        out.value(accuser.count, {{"accuser", name_text(accuser.name)}});
}

void add_network(const Stats& stats, Families& out) {
    out.counter("memberlist_datagrams_received", "Datagrams received.", stats.datagrams_received);
    out.counter("memberlist_datagrams_sent", "Datagrams sent.", stats.datagrams_sent);
    out.counter("memberlist_udp_dropped", "Datagrams that could not be sent.", stats.datagrams_dropped);
    out.counter("memberlist_tcp_accept", "Streams accepted.", stats.streams_accepted);
    out.counter("memberlist_streams_dialed", "Streams dialed, including failed attempts.",
                stats.streams_dialed);
    out.counter("memberlist_events_dropped", "Events that the application did not read in time.",
                stats.events_dropped);
    out.metric("memberlist_drops", MetricType::Counter,
               "Datagrams, streams and messages dropped, by reason.");
    for (const DropCount& drop : stats.drops) out.value(drop.count, {{"reason", drop.reason}});
}

}  // namespace

std::vector<MetricFamily> stats_metrics(const Stats& stats) {
    Families families;
    add_cluster(stats, families);
    add_protocol(stats, families);
    add_network(stats, families);
    return families.take();
}

}  // namespace memberlist::status
