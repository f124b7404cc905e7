#include "sim/experiments/sizing.hpp"

#include <array>
#include <cmath>
#include <string>

#include "base/seconds.hpp"
#include "core/state/suspicion.hpp"
#include "core/state/timing_profiles.hpp"
#include "core/state/versions.hpp"
#include "core/sync/push_pull.hpp"
#include "frame/packet_writer.hpp"
#include "frame/stream_writer.hpp"
#include "testing/world/sim_entropy.hpp"

namespace memberlist::sim::scale {

namespace {

// Memory per member: its record, its name and metadata, and its entries in two indexes.
constexpr std::size_t table_bytes_per_member = 180;

core::SwimConfig timing_of(Profile profile) {
    core::SwimConfig timing;
    if (profile == Profile::wan) core::use_wan_timing(timing);
    if (profile == Profile::local) core::use_local_timing(timing);
    return timing;
}

SocketAddress address_of(std::size_t member) {
    const std::array<std::uint8_t, 4> octets{10, static_cast<std::uint8_t>(member >> 16),
                                             static_cast<std::uint8_t>(member >> 8),
                                             static_cast<std::uint8_t>(member)};
    return {.ip = *IpAddress::from_bytes(octets), .port = 7946, .scope_id = 0};
}

// Measures how many bytes messages take on the wire, by encoding them as a node with the default
// configuration does.
class SampleNode {
public:
    std::size_t ping_bytes(std::size_t nodes) {
        const std::string name = "n" + std::to_string(nodes);
        const SocketAddress address = address_of(nodes);
        const wire::Source source{.address = address.ip.wire_bytes(), .port = address.port, .name = name};
        return packet_bytes(wire::Ping{.seq_no = seq_no, .node = name, .source = source});
    }
    std::size_t ack_bytes() { return packet_bytes(wire::Ack{.seq_no = seq_no, .payload = {}}); }

    std::size_t table_bytes(std::size_t nodes) {
        const auto versions = core::version_bytes(ProtocolVersions{});
        Bytes message;
        wire::encode_push_pull_header(false, nodes, 0, message);
        for (std::size_t i = 0; i < nodes; ++i) {
            const std::string name = "n" + std::to_string(i);
            const SocketAddress address = address_of(i + 1);
            wire::encode_push_node({.name = name,
                                    .address = address.ip.wire_bytes(),
                                    .port = address.port,
                                    .meta = {},
                                    .incarnation = 1,
                                    .state = static_cast<std::int64_t>(NodeState::alive),
                                    .versions = BytesView(versions)},
                                   message);
        }
        Bytes framed;
        streams_.write(message, StreamRole::dialed, framed).value();
        return framed.size();
    }

private:
    // Real sequence numbers of pings are random, so the sample uses a large one.
    static constexpr std::uint32_t seq_no = 0x9e3779b9;

    template <class Message>
    std::size_t packet_bytes(const Message& message) {
        Bytes encoded;
        wire::encode(message, encoded);
        const std::array<BytesView, 1> messages{encoded};
        Bytes packet;
        // As in Go, pings and acks have a checksum only if a member is named after its address.
        constexpr bool with_crc = false;
        packets_.write(messages, with_crc, packet).value();
        return packet.size();
    }

    frame::FrameConfig config_;
    SimEntropy entropy_{1};
    security::MessageCipher cipher_{nullptr, entropy_};
    frame::PacketWriter packets_{config_, cipher_};
    frame::StreamWriter streams_{config_, cipher_};
};

// The average time from a crash until the first node declares the member dead. Every interval, each
// node probes one of the others, so a given node is probed once on average. The probe fails an
// interval after it began. The shortest suspicion timeout applies, because other nodes have usually
// confirmed the suspicion by then.
Duration detection_time(double nodes, const core::SwimConfig& timing) {
    const auto suspicion = core::suspicion_timeouts(timing.suspicion_mult, timing.suspicion_max_timeout_mult,
                                                    static_cast<std::size_t>(nodes), timing.probe_interval);
    const double until_suspected = (1 + (nodes - 1) / nodes) * to_seconds(timing.probe_interval);
    return suspicion.min +
           std::chrono::duration_cast<Duration>(std::chrono::duration<double>(until_suspected));
}

// The time until gossip has reached all nodes. Gossip spreads like an infection: the number of
// informed nodes grows by a factor of e per (gossip interval / fanout), until half of the nodes are
// informed. From then on, the number of uninformed nodes shrinks at the same rate.
Duration spread_time(double nodes, const core::SwimConfig& timing) {
    const double growths = std::log(nodes) + std::log(2 * nodes);
    const std::chrono::duration<double> per_growth =
        std::chrono::duration<double>(timing.gossip_interval) / timing.gossip_nodes;
    return std::chrono::duration_cast<Duration>(growths * per_growth);
}

}  // namespace

Sizing expected_sizing(std::size_t nodes, Profile profile) {
    const core::SwimConfig timing = timing_of(profile);
    SampleNode sample;
    Sizing sizing;
    sizing.probe_bytes = static_cast<double>(sample.ping_bytes(nodes) + sample.ack_bytes()) /
                         to_seconds(timing.probe_interval);
    sizing.exchange_interval = timing.push_pull_interval * core::push_pull_scale(nodes);
    // A node sends its member table in each push/pull that it begins, and in as many push/pulls
    // that other nodes begin.
    sizing.exchange_bytes =
        2 * static_cast<double>(sample.table_bytes(nodes)) / to_seconds(sizing.exchange_interval);
    sizing.detection = detection_time(static_cast<double>(nodes), timing);
    sizing.spread = spread_time(static_cast<double>(nodes), timing);
    sizing.table_bytes = nodes * table_bytes_per_member;
    return sizing;
}

}  // namespace memberlist::sim::scale
