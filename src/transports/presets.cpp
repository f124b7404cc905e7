// The settings with which our node joins a cluster of dskit or Alertmanager as a guest.
#include "transports/channel.hpp"

namespace memberlist::transports {

namespace {

// dskit and Alertmanager rely on every member to pass their gossip on, and warn about any message
// that is not their own. So we relay everything, and turn our topics off.
Config guest_config(Framing framing, std::shared_ptr<Tls> tls, const TransportLimits& limits) {
    Config config = Config::lan();
    config.transport = make_transport(framing, std::move(tls), limits);
    config.relay = [](BytesView) { return true; };
    config.relay_state = [] { return true; };
    config.topics = false;
    return config;
}

}  // namespace

// Go: dskit's kv/memberlist/memberlist_client.go buildMemberlistConfig. Differences: larger
// messages than `udp_buffer_size` travel alone; dskit's payloads (hash rings) are compressed
// already, so we do not compress; and we send one ping per probe, because TCP already resends what
// is lost.
Config dskit_config(std::shared_ptr<Tls> tls, const TransportLimits& limits) {
    Config config = guest_config(Framing::dskit, std::move(tls), limits);
    config.probe_interval = std::chrono::seconds(5);
    config.probe_timeout = std::chrono::seconds(2);
    config.pings_per_probe = 1;
    config.disable_tcp_pings = true;
    config.tcp_timeout = std::chrono::seconds(2);
    config.udp_buffer_size = 65'507;
    config.limits.packet_bytes = dskit_packet_bytes;
    config.compression = CompressionMethod::none;
    config.decompressor = decompress_snappy;
    // By default, dskit's members join once and forget failed members, so we neither rejoin nor
    // heal.
    config.seed_rejoin_interval = config.heal_interval = Duration::zero();
    return config;
}

// Go: Alertmanager's cluster/cluster.go Create.
Config alertmanager_config(std::shared_ptr<Tls> tls, const TransportLimits& limits) {
    Config config = guest_config(Framing::alertmanager, std::move(tls), limits);
    config.bind_port = alertmanager_port;
    config.push_pull_interval = std::chrono::seconds(60);
    // Alertmanager's DefaultReconnectTimeout.
    config.heal_retention = std::chrono::hours(6);
    config.pings_per_probe = 1;
    return config;
}

}  // namespace memberlist::transports
