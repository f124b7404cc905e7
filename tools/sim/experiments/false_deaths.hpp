// False deaths: how often living members are declared dead in a disturbed cluster, and how soon
// crashed ones are.
//
// A run has three parts: 20 quiet seconds, a disturbed minute in which nobody crashes, and then the
// crash of a few nodes while the disturbance goes on. Equal seeds give equal runs.
#pragma once

#include <span>
#include <vector>

#include "sim/cluster/cluster.hpp"

namespace memberlist::sim {

// What can be wrong with a cluster in which no node has crashed.
struct Disturbance {
    const char* name = "";
    const char* description = "";
    // Begins it in a cluster of `nodes` nodes that are named "n0" and so on. It does not end.
    void (*begin)(Cluster& cluster, std::size_t nodes) = nullptr;
    // How many nodes it makes ill, beginning with "n0".
    std::size_t (*ill)(std::size_t nodes) = nullptr;
};

std::span<const Disturbance> disturbances();

struct ClusterKind {
    const char* name = "";
    core::SwimConfig swim;
    /// Every other node behaves like Go.
    bool is_half_go = false;
};

// Go, this library, and half of each.
std::vector<ClusterKind> main_cluster_kinds();
// This library with each measure against false deaths by itself, and with each option.
std::vector<ClusterKind> partial_cluster_kinds();

struct FalseDeathFigures {
    /// Suspicions of healthy members that began with a failed probe.
    std::uint64_t suspicions = 0;
    /// How often a node declared a healthy member dead, on its own or because another node said so.
    std::uint64_t deaths = 0;
    std::uint64_t deaths_among_go = 0;  ///< Those in which both nodes behave like Go.
    /// The deaths, counted once for each member and incarnation.
    std::uint64_t verdicts = 0;
    /// Looks at suspects by all nodes, from the crashes until all are detected.
    std::uint64_t looks = 0;
    /// What a node sends per second of the disturbed minute, in packets and streams, without
    /// headers of UDP, TCP and IP. Summed over runs.
    double bytes = 0;
    /// For each crash, the seconds until a node declared it, and until all had.
    std::vector<double> first_detections;
    std::vector<double> full_detections;

    void add(const FalseDeathFigures& other);
};

FalseDeathFigures count_false_deaths(const ClusterKind& kind, const Disturbance& disturbance,
                                     std::size_t nodes, std::uint64_t seed);

}  // namespace memberlist::sim
