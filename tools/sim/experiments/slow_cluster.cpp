#include "sim/experiments/slow_cluster.hpp"

#include "sim/cluster/converged_start.hpp"

namespace memberlist::sim::papers {

namespace {

// All agents of the paper ran on one machine.
constexpr Duration loopback_delay = 100us;

HostId slow_host(std::size_t number) { return HostId{static_cast<std::uint32_t>(number)}; }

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

}  // namespace memberlist::sim::papers
