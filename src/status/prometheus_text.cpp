#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/registry.h>
#include <prometheus/summary.h>
#include <prometheus/text_serializer.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <sstream>
#include <type_traits>
#include <variant>

#include "base/counter_rows.hpp"
#include "base/fork.hpp"
#include "base/table_rows.hpp"
#include "memberlist/status.hpp"
#include "serf/core/counter_rows.hpp"
#include "status/name_text.hpp"

namespace memberlist {

namespace {

using prometheus::Counter;
using prometheus::Gauge;
using prometheus::MetricFamily;
using prometheus::MetricType;
using prometheus::Summary;

struct Help {
    std::string_view name;  // a metric's name, or a prefix of names if it ends in a dot
    const char* text;
};

constexpr Help help_texts[] = {
    {"memberlist.gossip", "Duration of a round of gossip in ms."},
    {"memberlist.request_duration", "Duration of a successful request in ms, until its reply."},
    {"memberlist.probeNode", "Duration of a probe in ms, from its ping to its verdict."},
    {"memberlist.pushPullNode", "Duration of a push/pull that this node began, in ms."},
    {"memberlist.queue.age", "Age of the oldest queued gossip message in ms."},
    {"memberlist.queue.broadcasts", "Queued gossip messages, counted at intervals."},
    {"memberlist.size.local", "Size of the state that this node sends in a push/pull, in bytes."},
    {"memberlist.size.remote", "Size of encrypted stream messages received, in bytes."},
    {"memberlist.tcp.connect", "Push/pulls whose stream was dialed successfully."},
    {"memberlist.tcp.sent", "Bytes sent over streams."},
    {"memberlist.tls.expiry_timestamp_seconds", "When our TLS certificate or its CA expires, in Unix time."},
    {"memberlist.topics.renumbered", "Times that this node had to raise the numbers of its broadcasts."},
    {"memberlist.udp.received", "Bytes received in datagrams."},
    {"memberlist.udp.sent", "Bytes sent in datagrams."},
    {"serf.consul.failed_syncs", "Attempts to check or register our services in Consul that failed."},
    {"serf.consul.registered",
     "1 if the last look at Consul's catalog found all our services, and otherwise 0."},
    {"serf.consul.services", "Services that this node keeps registered in Consul."},
    {"serf.coordinate.adjustment-ms", "How far a ping moved this node's coordinate, in ms."},
    {"serf.coordinate.rejected", "Pings with an invalid coordinate or round-trip time."},
    {"serf.coordinate.zero-rtt", "Pings with a round-trip time of zero."},
    {"serf.events", "User events received, including our own."},
    {"serf.events.", "User events with this name."},
    {"serf.failed_members", "Members that Serf lists as failed."},
    {"serf.handlers.dropped", "Events that the agent's event handlers missed, because their queue was full."},
    {"serf.member.failed", "Members that failed."},
    {"serf.member.flap", "Members that returned within a minute after failing."},
    {"serf.member.join", "Members that joined or returned."},
    {"serf.member.left", "Members that left."},
    {"serf.member.update", "Changes of members' tags."},
    {"serf.msgs.received", "Size of Serf's messages received, in bytes."},
    {"serf.msgs.sent", "Size of Serf's messages gossiped, in bytes."},
    {"serf.names.dropped", "Events and queries that were not counted by name."},
    {"serf.queries", "Queries received, including our own."},
    {"serf.queries.", "Queries with this name."},
    {"serf.query_acks", "Acknowledgements of our queries."},
    {"serf.query_duplicate_acks", "Acknowledgements of our queries that arrived again."},
    {"serf.query_duplicate_responses", "Answers to our queries that arrived again."},
    {"serf.query_responses", "Answers to our queries."},
    {"serf.queue.Event", "Queued user events, counted at intervals."},
    {"serf.queue.Intent", "Queued joins and leaves, counted at intervals."},
    {"serf.queue.Query", "Queued queries, counted at intervals."},
    {"serf.snapshot.appendLine", "Duration of a write to the snapshot in ms."},
    {"serf.snapshot.compact", "Duration of a rewrite of the snapshot in ms, including pauses."},
};

std::string help_for(std::string_view name) {
    for (const serf::CounterRow& row : serf::counter_rows) {
        if (row.metric == name) return row.help;
    }
    const auto* const found =
        std::find_if(std::begin(help_texts), std::end(help_texts), [&](const Help& help) {
            return name == help.name || (help.name.ends_with('.') && name.starts_with(help.name));
        });
    return found == std::end(help_texts) ? "" : found->text;
}

// Replaces the characters that Prometheus does not allow in a name with underscores. Go:
// go-metrics, prometheus.go flattenKey, which replaces fewer characters. We replace all others,
// too, because the names of Serf's events may contain any.
std::string exported(std::string_view name, bool keeps_colons) {
    const auto is_allowed = [&](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               (c == ':' && keeps_colons);
    };
    std::string text(name);
    std::replace_if(
        text.begin(), text.end(), [&](char c) { return !is_allowed(c); }, '_');
    return text;
}

void add_value(MetricFamily& family, std::uint64_t value,
               std::vector<prometheus::ClientMetric::Label> labels) {
    prometheus::ClientMetric& metric = family.metric.emplace_back();
    metric.label = std::move(labels);
    (family.type == MetricType::Counter ? metric.counter.value : metric.gauge.value) =
        static_cast<double>(value);
}

// Removes the suffix "_ms", because Prometheus's linter refuses abbreviated units in names. The
// metric's help text states the unit.
std::string_view without_unit(std::string_view name) {
    return name.ends_with("_ms") ? name.substr(0, name.size() - 3) : name;
}

// Always returns the same metrics, even if some of them have no values yet.
std::vector<MetricFamily> stats_metrics(const Stats& stats) {
    std::vector<MetricFamily> all;
    const auto family = [&](const std::string& name, MetricType type, const char* help) -> MetricFamily& {
        const auto found =
            std::find_if(all.begin(), all.end(), [&](const MetricFamily& f) { return f.name == name; });
        return found != all.end() ? *found : all.emplace_back(MetricFamily{name, help, type, {}});
    };
    for (const CounterRow& row : counter_rows) {
        const MetricType type = row.kind == CounterRow::counter ? MetricType::Counter : MetricType::Gauge;
        std::vector<prometheus::ClientMetric::Label> labels;
        if (row.kind == CounterRow::node_state) labels.push_back({"node_state", row.name});
        add_value(family(exported(without_unit(row.metric), false), type, row.help), row.value_in(stats),
                  std::move(labels));
    }
    MetricFamily& accusations =
        family("memberlist_accusations", MetricType::Counter, "Accusations, by the node that made them.");
    for (const AccuserCount& accuser : stats.top_accusers)
        add_value(accusations, accuser.count, {{"accuser", status::name_text(accuser.name)}});
    MetricFamily& drops = family("memberlist_drops", MetricType::Counter,
                                 "Datagrams, streams and messages dropped, by reason.");
    for (const DropCount& drop : stats.drops) add_value(drops, drop.count, {{"reason", drop.reason}});
    for (const TableRow& row : table_rows) {
        MetricFamily& tables = family(exported(row.metric, false),
                                      row.is_counter ? MetricType::Counter : MetricType::Gauge, row.help);
        for (const TableStats& table : stats.tables)
            add_value(tables, row.value_in(table), {{table_label, status::name_text(table.name)}});
    }
    return all;
}

std::set<std::string> names_in_stats() {
    std::set<std::string> names;
    for (const MetricFamily& family : stats_metrics({})) names.insert(family.name);
    for (const CounterRow& row : counter_rows) names.insert(exported(row.metric, false));
    return names;
}

// Compares lengths first, which is faster: each packet looks up several metric names, and most of
// them have a common prefix.
struct ShorterFirst {
    using is_transparent = void;
    bool operator()(std::string_view a, std::string_view b) const {
        return a.size() != b.size() ? a.size() < b.size() : a < b;
    }
};

}  // namespace

class CollectedMetrics::Impl {
public:
    // Calls `use` with the metric of this name, unless it is in Stats. A measurement is lost if
    // there is no memory for it, or if the name belongs to a metric of another type.
    template <class Metric, class Use>
    void update(std::string_view name, const Use& use) try {
        const std::lock_guard lock(mutex_);
        auto found = metrics_.find(name);
        if (found == metrics_.end()) {
            const bool has_colons = name.find(':') != name.npos;
            const Spellings added{add<Metric>(name, false),
                                  has_colons ? add<Metric>(name, true) : AnyMetric()};
            found = metrics_.emplace(name, added).first;
        }
        for (const AnyMetric& spelling : found->second) {
            if (Metric* const* const metric = std::get_if<Metric*>(&spelling)) use(**metric);
        }
    } catch (const std::exception&) {
    }

    double total(std::string_view counter) const {
        const std::lock_guard lock(mutex_);
        const auto found = metrics_.find(counter);
        if (found == metrics_.end()) return 0;
        Counter* const* const metric = std::get_if<Counter*>(&found->second.front());
        return metric == nullptr ? 0 : (*metric)->Value();
    }

    std::vector<MetricFamily> collect() const { return registry_.Collect(); }

private:
    using AnyMetric = std::variant<std::monostate, Counter*, Gauge*, Summary*>;
    // A name with colons is exported twice: once with underscores in their place, and once with the
    // colons, as Go exports it.
    using Spellings = std::array<AnyMetric, 2>;

    template <class Metric>
    AnyMetric add(std::string_view name, bool keeps_colons) {
        const std::string exported_name = exported(name, keeps_colons);
        if (in_stats_.contains(exported_name)) return {};
        const auto family = [&](auto builder) -> auto& {
            return builder.Name(exported_name).Help(help_for(name)).Register(registry_);
        };
        if constexpr (std::is_same_v<Metric, Counter>) {
            return &family(prometheus::BuildCounter()).Add({});
        } else if constexpr (std::is_same_v<Metric, Gauge>) {
            return &family(prometheus::BuildGauge()).Add({});
        } else {
            return &family(prometheus::BuildSummary()).Add({}, quantiles_, window, window_parts);
        }
    }

    // The period that quantiles cover. Go uses only the last 10 s, but some values are measured
    // only every 30 s.
    static constexpr std::chrono::seconds window{60};
    static constexpr int window_parts = 3;  // each part keeps its own copy of the values
    // The same quantiles and error tolerances as in Go.
    const Summary::Quantiles quantiles_{{0.5, 0.05}, {0.9, 0.01}, {0.99, 0.001}};

    const std::set<std::string> in_stats_ = names_in_stats();
    mutable Mutex mutex_;
    prometheus::Registry registry_;
    std::map<std::string, Spellings, ShorterFirst> metrics_;  // `registry_` owns the metrics
};

CollectedMetrics::CollectedMetrics() : impl_(std::make_unique<Impl>()) {}
CollectedMetrics::~CollectedMetrics() = default;

std::uint64_t CollectedMetrics::total(std::string_view counter) const {
    return static_cast<std::uint64_t>(impl_->total(counter));
}

void CollectedMetrics::counter(std::string_view name, std::uint64_t delta, MetricLabels) {
    impl_->update<Counter>(name, [&](Counter& metric) { metric.Increment(static_cast<double>(delta)); });
}

void CollectedMetrics::gauge(std::string_view name, double value, MetricLabels) {
    impl_->update<Gauge>(name, [&](Gauge& metric) { metric.Set(value); });
}

void CollectedMetrics::sample(std::string_view name, double value, MetricLabels) {
    impl_->update<Summary>(name, [&](Summary& metric) { metric.Observe(value); });
}

std::string prometheus_text(const Memberlist& list, const CollectedMetrics* collected) {
    std::vector<MetricFamily> metrics = stats_metrics(list.stats());
    if (collected != nullptr) {
        for (MetricFamily& family : collected->impl_->collect()) metrics.push_back(std::move(family));
    }
    std::ostringstream out;
    prometheus::TextSerializer().Serialize(out, metrics);
    return out.str();
}

}  // namespace memberlist
