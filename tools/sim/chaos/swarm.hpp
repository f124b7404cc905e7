// Swarm: draws the random configuration of one simulated cluster. The random seed decides which
// features are on and how bad the network is, so that many seeds cover many combinations
// (TigerBeetle: swarm testing).
#pragma once

#include <array>
#include <memory>
#include <string>

#include "base/rng.hpp"
#include "endpoint/endpoint_config.hpp"
#include "testing/world/network.hpp"

namespace memberlist::sim {

struct Swarm {
    /// The settings common to all nodes. configure() adds the differences between nodes.
    endpoint::EndpointConfig config;
    Bytes key;                    ///< The encryption key; empty for plain text.
    bool mixes_versions = false;  ///< Some nodes claim to be of older releases.
    bool mixes_compression = false;
    bool has_delegate = false;
    /// A leave begins with endpoint::HandOver. In production it does, unless it is cut short.
    bool hands_over = true;
    bool has_seeds = false;  ///< Nodes join by themselves (EndpointConfig::seeds).
    std::int64_t skew_max_ppm = 0;
    /// The number of network zones. Once faults begin, node i is in zone i % zones.
    std::uint32_t zones = 1;

    // The quality of links within a zone and between two zones, while faults are injected (`chaos`)
    // and afterwards (`calm`).
    LinkProfile chaos;
    LinkProfile chaos_between_zones;
    LinkProfile calm;
    LinkProfile calm_between_zones;

    // Draws a configuration for a cluster of `nodes` nodes.
    Swarm(Rng rng, std::size_t nodes);

    // Overwrites `node` with `config`, but keeps the node's identity, `node.local`. Settings that
    // differ between nodes (versions and compression) are drawn from `rng`.
    void configure(endpoint::EndpointConfig& node, Rng& rng) const;
    std::string to_string() const;
};

}  // namespace memberlist::sim
