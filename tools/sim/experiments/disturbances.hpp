// Disturbances: what can be wrong with a cluster in which no node has crashed.
#pragma once

#include <span>

#include "sim/cluster/cluster.hpp"

namespace memberlist::sim {

struct Disturbance {
    const char* name = "";
    const char* description = "";
    // Begins it in a cluster of `nodes` nodes that are named "n0" and so on. It does not end.
    void (*begin)(Cluster& cluster, std::size_t nodes) = nullptr;
    // How many nodes it makes ill, beginning with "n0".
    std::size_t (*ill)(std::size_t nodes) = nullptr;
};

std::span<const Disturbance> disturbances();

}  // namespace memberlist::sim
