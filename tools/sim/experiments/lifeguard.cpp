#include "sim/experiments/lifeguard.hpp"

#include "sim/cluster/converged_start.hpp"

namespace memberlist::sim::papers {

namespace {

// In the Lifeguard paper, all agents ran on one machine, so packets take only loopback time.
constexpr Duration loopback_delay = 100us;

HostId slow_host(std::size_t number) { return HostId{static_cast<std::uint32_t>(number)}; }

constexpr Duration quiet_time = 15s;
constexpr Duration interval_time = 120s;
// How long the experiment goes on after the slow period (the "anomaly"), so that gossip can spread
// a failure that was noticed during it.
constexpr Duration spreading_time = 5s;

}  // namespace

SlowCluster::SlowCluster(const ProtocolVariant& variant, const Anomalies& anomalies, std::uint64_t seed)
    : anomalies_(anomalies), cluster_(Seed{seed}, Recording::counts_only) {
    start_converged(cluster_, lifeguard_nodes,
                    [&](endpoint::EndpointConfig& config, core::Questions&) { variant.apply(config); });
    cluster_.network().profile().delay = loopback_delay;
    for (std::size_t i = 0; i < anomalies.members; ++i)
        cluster_.world().set_read_time(slow_host(i), anomalies.read_time);
    cluster_.world().add_observer(*this);
}

void SlowCluster::run_anomaly() {
    has_anomaly_ = true;
    for (std::size_t i = 0; i < anomalies_.members; ++i) cluster_.world().block_packets(slow_host(i));
    run_for(anomalies_.length);
    has_anomaly_ = false;
    for (std::size_t i = 0; i < anomalies_.members; ++i) cluster_.world().resume(slow_host(i));
}

bool SlowCluster::is_probe(BytesView datagram) {
    bool is_probe = false;
    tap_.read(datagram, [&](BytesView message) {
        const auto type = static_cast<wire::MessageType>(message.front());
        if (type == wire::MessageType::ping || type == wire::MessageType::indirect_ping) is_probe = true;
    });
    return is_probe;
}

void SlowCluster::on_action(HostId host, const endpoint::Action& action, BytesView datagram) {
    if (std::holds_alternative<endpoint::SendDatagram>(action)) {
        ++packets_;
        bytes_ += datagram.size();
        if (has_anomaly_ && is_slow(host) && is_probe(datagram)) cluster_.world().pause(host);
    } else if (const auto* written = std::get_if<endpoint::WriteStream>(&action)) {
        bytes_ += written->data.size();
    } else if (const auto* announce = std::get_if<endpoint::Announce>(&action)) {
        const auto* left = std::get_if<NodeLeft>(&announce->event);
        if (left != nullptr && !left->graceful)
            failures_.push_back({now(), host, cluster_.world().find(left->node.address)});
    }
}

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
