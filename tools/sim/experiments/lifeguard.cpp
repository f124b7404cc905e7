#include "sim/experiments/lifeguard.hpp"

namespace memberlist::sim::papers {

namespace {

constexpr Duration quiet_time = 15s;
constexpr Duration interval_time = 120s;
// Time for the news of a failure that was noticed during the anomaly to spread.
constexpr Duration spreading_time = 5s;

}  // namespace

IntervalResult run_interval(const ProtocolVariant& variant, const Anomalies& anomalies, std::uint64_t seed) {
    SlowCluster cluster(variant, anomalies, seed);
    const TimePoint end = cluster.now() + interval_time;
    cluster.run_for(quiet_time);
    for (;;) {
        cluster.run_anomaly();
        if (cluster.now() >= end) break;
        cluster.run_for(anomalies.gap);
    }
    IntervalResult result{.packets = cluster.packets(), .bytes = cluster.bytes()};
    for (const SlowCluster::Failure& failure : cluster.failures()) {
        if (cluster.is_slow(failure.member)) continue;
        ++result.false_positives;
        if (!cluster.is_slow(failure.seen_by)) ++result.false_positives_at_healthy;
    }
    return result;
}

std::vector<Detection> run_threshold(const ProtocolVariant& variant, const Anomalies& anomalies,
                                     std::uint64_t seed) {
    SlowCluster cluster(variant, anomalies, seed);
    cluster.run_for(quiet_time);
    const TimePoint begun = cluster.now();
    cluster.run_anomaly();
    cluster.run_for(spreading_time);

    std::vector<Detection> detections(anomalies.members);
    std::vector<std::size_t> observers(anomalies.members);
    for (const SlowCluster::Failure& failure : cluster.failures()) {
        if (!cluster.is_slow(failure.member) || cluster.is_slow(failure.seen_by)) continue;
        const auto member = static_cast<std::size_t>(failure.member);
        Detection& detection = detections[member];
        if (!detection.first) detection.first = failure.at - begun;
        if (++observers[member] == lifeguard_nodes - anomalies.members) detection.full = failure.at - begun;
    }
    return detections;
}

}  // namespace memberlist::sim::papers
