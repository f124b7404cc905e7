// Sizing: estimates the traffic, detection time and memory of a cluster from formulas, without a
// simulation.
//
// tests/sim/sizing_test.cpp compares the estimates with simulated clusters.
#pragma once

#include <cstddef>

#include "memberlist/time.hpp"

namespace memberlist::sim::scale {

enum class Profile : std::uint8_t { lan, wan, local };

// Traffic is in bytes sent per node and second while nothing happens, excluding UDP, TCP and IP
// headers. Each node receives as much as it sends.
struct Sizing {
    double probe_bytes = 0;     ///< The traffic of pings and their acks.
    double exchange_bytes = 0;  ///< The traffic of push/pulls.
    /// How often a node begins a push/pull.
    Duration exchange_interval{};
    /// From a crash until the first node declares the member dead, on average.
    Duration detection{};
    /// The time until all nodes have heard of a death, or of any other change, once one node knows.
    Duration spread{};
    /// Memory of a node's member table.
    std::size_t table_bytes = 0;
};

// Returns the estimates for `nodes` members that have names of about five characters, IPv4
// addresses and no metadata.
Sizing expected_sizing(std::size_t nodes, Profile profile);

}  // namespace memberlist::sim::scale
