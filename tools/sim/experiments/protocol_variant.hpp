// ProtocolVariant: changes a node's configuration so that it runs the protocol as the Lifeguard
// paper did.
#pragma once

#include <cstdint>

#include "sim/cluster/cluster.hpp"

namespace memberlist::sim::papers {

// Which version of the protocol to follow where the paper, Go and this library differ.
enum class Rules : std::uint8_t {
    paper,  ///< Lifeguard's paper.
    go,     ///< Go's memberlist.
    ours,   ///< Go's, with the extensions of this library.
};

// Selects which of Lifeguard's three parts are on (section IV of its paper). With all of them off,
// the protocol is what that paper calls SWIM: memberlist with a fixed suspicion timeout, stream
// pings, push/pulls and gossip between the probes.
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
