// The two experiments of Lifeguard's paper (section V-D).
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/experiments/slow_cluster.hpp"

namespace memberlist::sim::papers {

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
