// Repeats the two experiments of the Lifeguard paper (section V-D) in the simulator.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/cluster/packet_tap.hpp"
#include "sim/experiments/protocol_variant.hpp"

namespace memberlist::sim::papers {

inline constexpr std::size_t lifeguard_nodes = 128;

// Describes the periods in which some members are slow, which the Lifeguard paper calls anomalies.
// All slow members are slow at the same times.
struct Anomalies {
    std::size_t members = 1;    ///< How many are slow; C in the paper.
    Duration length = 8192ms;   ///< How long an anomaly lasts; D in the paper.
    Duration gap = 64ms;        ///< The time between two anomalies; I in the paper.
    Duration read_time = 30us;  ///< Time a slow member needs per packet between anomalies.
};

// The test bed of Lifeguard's paper (section V-D), a cluster in which some members are slow at
// times.
//
// While members are slow (an "anomaly"), their sends and receives block. In Go's memberlist, one
// goroutine sends all probes, so that goroutine stands still from its first probe until the anomaly
// ends. By then the probe has timed out, and the slow member suspects a healthy one. The slow
// member's suspicions expire even during the anomaly.
//
// Here, the packets of a slow member wait, and the process is paused once it wants to send a probe.
// When the anomaly ends, its packets leave, its timers run, and then it reads what has arrived.
class SlowCluster : private Observer {
public:
    // A member saw another one fail.
    struct Failure {
        TimePoint at;
        HostId seen_by;
        HostId member;
    };

    // All members know each other from the start. The first hosts are the slow ones.
    SlowCluster(const ProtocolVariant& variant, const Anomalies& anomalies, std::uint64_t seed);

    // Makes the slow members slow, runs for the length of one anomaly, and lets them recover.
    void run_anomaly();
    void run_for(Duration duration) { cluster_.run_for(duration); }

    TimePoint now() const { return cluster_.now(); }
    bool is_slow(HostId host) const { return static_cast<std::size_t>(host) < anomalies_.members; }
    const std::vector<Failure>& failures() const { return failures_; }
    // Packets, and bytes in packets and streams, that all members have sent.
    std::uint64_t packets() const { return packets_; }
    std::uint64_t bytes() const { return bytes_; }

private:
    void on_action(HostId host, const endpoint::Action& action, BytesView datagram) override;
    bool is_probe(BytesView datagram);

    Anomalies anomalies_;
    bool has_anomaly_ = false;
    PacketTap tap_{frame::FrameConfig{}};
    std::vector<Failure> failures_;
    std::uint64_t packets_ = 0;
    std::uint64_t bytes_ = 0;
    Cluster cluster_;
};

struct IntervalResult {
    /// How often any member declared a healthy member failed.
    std::uint64_t false_positives = 0;
    /// The false positives that were declared by healthy members.
    std::uint64_t false_positives_at_healthy = 0;
    std::uint64_t packets = 0;
    std::uint64_t bytes = 0;
};

// The paper's "Interval" experiment: some members are slow again and again for two minutes.
// Measures false positives and network load.
IntervalResult run_interval(const ProtocolVariant& variant, const Anomalies& anomalies, std::uint64_t seed);

// When the failure of one slow member was seen, counted from the beginning of the anomaly.
struct Detection {
    std::optional<Duration> first;  ///< When the first healthy member saw the failure.
    std::optional<Duration> full;   ///< When all healthy members had seen the failure.
};

// The paper's "Threshold" experiment: some members are slow once. Measures the time until the
// others declare them failed. Returns one result per slow member.
std::vector<Detection> run_threshold(const ProtocolVariant& variant, const Anomalies& anomalies,
                                     std::uint64_t seed);

}  // namespace memberlist::sim::papers
