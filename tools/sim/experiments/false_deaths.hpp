// Measures how often living members are declared dead in a disturbed cluster, and how soon crashed
// members are detected.
//
// A run has three parts: 20 quiet seconds, a disturbed minute in which nobody crashes, and then the
// crash of a few nodes while the disturbance goes on. Equal seeds give equal runs.
#pragma once

#include <span>
#include <vector>

#include "sim/cluster/cluster.hpp"

namespace memberlist::sim {

// A problem, such as packet loss or pauses, that affects a cluster in which no node has crashed.
struct Disturbance {
    const char* name = "";
    const char* description = "";
    // Starts the disturbance in a cluster of `nodes` nodes, named "n0" and so on. It never ends.
    void (*begin)(Cluster& cluster, std::size_t nodes) = nullptr;
    // How many nodes, beginning with "n0", the disturbance itself impairs. Declaring one of these
    // dead does not count as a false death.
    std::size_t (*ill)(std::size_t nodes) = nullptr;
};

std::span<const Disturbance> disturbances();

struct ClusterKind {
    const char* name = "";
    core::SwimConfig swim;
    /// If set, every second node behaves like Go's memberlist instead of using `swim`.
    bool is_half_go = false;
};

// Returns three kinds of clusters: nodes that behave like Go's memberlist, nodes with this
// library's defaults, and half of each.
std::vector<ClusterKind> main_cluster_kinds();
// Returns variants of this library in which single measures against false deaths are turned on or
// off, to show what each contributes.
std::vector<ClusterKind> partial_cluster_kinds();

struct FalseDeathFigures {
    /// Suspicions of healthy members that began with a failed probe.
    std::uint64_t suspicions = 0;
    /// How often a node declared a healthy member dead, on its own or because another node said so.
    std::uint64_t deaths = 0;
    /// The part of `deaths` in which both the declaring node and the member behave like Go.
    std::uint64_t deaths_among_go = 0;
    /// Like `deaths`, but counted only once for each member and incarnation.
    std::uint64_t verdicts = 0;
    /// How many push/pulls all nodes made to fetch a suspect's own record, from the crashes until
    /// all of them were detected.
    std::uint64_t looks = 0;
    /// What a node sends per second of the disturbed minute, in packets and streams, without
    /// headers of UDP, TCP and IP. Summed over runs.
    double bytes = 0;
    /// For each crash, the seconds until the first node declared the member dead, and until all
    /// nodes had.
    std::vector<double> first_detections;
    std::vector<double> full_detections;

    void add(const FalseDeathFigures& other);
};

FalseDeathFigures count_false_deaths(const ClusterKind& kind, const Disturbance& disturbance,
                                     std::size_t nodes, std::uint64_t seed);

}  // namespace memberlist::sim
