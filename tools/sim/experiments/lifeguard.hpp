// The two experiments of Lifeguard's paper (section V-D).
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/cluster/packet_tap.hpp"
#include "sim/experiments/protocol_variant.hpp"

namespace memberlist::sim::papers {

inline constexpr std::size_t lifeguard_nodes = 128;

// When members are slow. All slow members are slow at the same times.
struct Anomalies {
    std::size_t members = 1;    ///< How many are slow; C in the paper.
    Duration length = 8192ms;   ///< D.
    Duration gap = 64ms;        ///< I.
    Duration read_time = 30us;  ///< Time a slow member needs per packet between anomalies.
};

// The test bed of Lifeguard's paper (section V-D), a cluster in which some members are slow at
// times.
//
// While they are slow, their sends and receives block. In Go's memberlist, one goroutine sends all
// probes, so it stands still from its first probe until the end of the anomaly. Then it is too late
// for an answer, and the slow member suspects a healthy one. Its suspicions expire even during the
// anomaly.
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

    // One anomaly, from its beginning to its end.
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
    std::uint64_t false_positives = 0;             ///< Failures of healthy members, seen anywhere.
    std::uint64_t false_positives_at_healthy = 0;  ///< Those seen by healthy members.
    std::uint64_t packets = 0;
    std::uint64_t bytes = 0;
};

// The "Interval" experiment: anomalies follow each other for two minutes. Measures false positives
// and load.
IntervalResult run_interval(const ProtocolVariant& variant, const Anomalies& anomalies, std::uint64_t seed);

// When the failure of one slow member was seen, counted from the beginning of the anomaly.
struct Detection {
    std::optional<Duration> first;  ///< By the first healthy member.
    std::optional<Duration> full;   ///< By all healthy members.
};

// The "Threshold" experiment: a single anomaly. Measures the time until it is detected. Returns one
// result per slow member.
std::vector<Detection> run_threshold(const ProtocolVariant& variant, const Anomalies& anomalies,
                                     std::uint64_t seed);

}  // namespace memberlist::sim::papers
