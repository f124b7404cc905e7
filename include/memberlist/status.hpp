// A node's state as text, for applications that have an HTTP server: JSON for people and scripts,
// and the format that Prometheus reads. Link memberlist::status (docs/install.md).
//
//   const auto metrics = std::make_shared<CollectedMetrics>();
//   config.metrics = metrics;
//   ...
//   server.Get("/status", [&](auto&, auto& reply) {
//       reply.set_content(status_json(list), "application/json");
//   });
//   server.Get("/metrics", [&](auto&, auto& reply) {
//       reply.set_content(prometheus_text(list, metrics.get()), "text/plain");
//   });
//
// Thread-safe; never waits for the node. docs/openapi.json lists the fields of the JSON.
#pragma once

#include <memory>
#include <string>

#include "memberlist/memberlist.hpp"
#include "memberlist/metrics.hpp"

namespace memberlist {

// Collects the metrics that Memberlist::stats() lacks: bytes, sizes, durations and Serf's metrics.
// Set it as Config::metrics. Each node needs its own.
class CollectedMetrics final : public MetricsSink {
public:
    CollectedMetrics();
    ~CollectedMetrics() override;
    CollectedMetrics(const CollectedMetrics&) = delete;
    CollectedMetrics& operator=(const CollectedMetrics&) = delete;

    // Returns the sum of a counter, such as "memberlist.udp.sent"; 0 if it was not reported.
    std::uint64_t total(std::string_view counter) const;

    // The node calls these. They ignore the labels; set labels in Prometheus instead.
    void counter(std::string_view name, std::uint64_t delta, MetricLabels labels) override;
    void gauge(std::string_view name, double value, MetricLabels labels) override;
    void sample(std::string_view name, double value, MetricLabels labels) override;

private:
    friend std::string prometheus_text(const Memberlist& list, const CollectedMetrics* collected);

    class Impl;
    const std::unique_ptr<Impl> impl_;
};

// Returns a JSON object with `node` (our own name), `members` and `stats`.
std::string status_json(const Memberlist& list);

// Returns the counters and gauges of Memberlist::stats() in Prometheus's text format, followed by
// the `collected` metrics, if any. Metrics that also exist in Go's memberlist and Serf have the
// names and types with which go-metrics exports them to Prometheus.
std::string prometheus_text(const Memberlist& list, const CollectedMetrics* collected = nullptr);

}  // namespace memberlist
