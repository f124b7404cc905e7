// Sizing: what an operator can expect of a cluster, from closed forms instead of a simulation.
//
// tests/sim/sizing_test.cpp compares them with simulated clusters.
#pragma once

#include <cstddef>

#include "memberlist/time.hpp"

namespace memberlist::sim::scale {

enum class Profile : std::uint8_t { lan, wan, local };

// Traffic is in bytes sent per node and second while nothing happens, excluding UDP, TCP and IP
// headers. Each node receives as much as it sends.
struct Sizing {
    double probe_bytes = 0;     ///< Pings and their answers.
    double exchange_bytes = 0;  ///< Push/pulls.
    /// How often a node begins a push/pull.
    Duration exchange_interval{};
    /// From a crash until the first node declares the member dead, on average.
    Duration detection{};
    /// From then, or from any other piece of news, until all nodes have heard of it.
    Duration spread{};
    /// Memory of a node's member table.
    std::size_t table_bytes = 0;
};

// Members have names of about five characters, IPv4 addresses and no metadata.
Sizing expected_sizing(std::size_t nodes, Profile profile);

}  // namespace memberlist::sim::scale
