// ProtocolVariant: the protocol as a paper ran it, expressed as changes to a node's configuration.
#pragma once

#include <cstdint>

#include "sim/cluster/cluster.hpp"

namespace memberlist::sim::papers {

// Whose rules apply where they differ.
enum class Rules : std::uint8_t {
    paper,  ///< Lifeguard's paper.
    go,     ///< Go's memberlist.
    ours,   ///< Go's, with the extensions of this library.
};

// Lifeguard's parts (section IV). Without any of them, it is what the paper calls SWIM: memberlist
// with a fixed suspicion timeout, stream pings, push/pulls and gossip between the probes.
struct ProtocolVariant {
    Rules rules = Rules::paper;
    bool lha_probe = true;
    bool lha_suspicion = true;
    bool buddy_system = true;
    std::uint32_t alpha = 5;  ///< Shortest suspicion: alpha * log10(n) probe intervals.
    std::uint32_t beta = 6;   ///< Longest suspicion: beta times the shortest.

    void apply(endpoint::EndpointConfig& config) const;
};

}  // namespace memberlist::sim::papers
