// Network coordinates: where a node is, measured in round-trip times. The coordinates of two nodes
// give an estimate of the round-trip time between them, even if they have never talked to each
// other.
#pragma once

#include <array>

#include "memberlist/export.hpp"
#include "memberlist/time.hpp"

namespace memberlist::serf {

// A point in Serf's space, in seconds. Go: coordinate.Coordinate.
struct MEMBERLIST_API Coordinate {
    std::array<double, 8> position{};  ///< The position in 8 dimensions. Go: Vec.
    double error = 1.5;                ///< The uncertainty: 0 is certain, 1.5 is a pure guess.
    double adjustment = 0;             ///< Added to distances: the average of recent errors.
    double height = 1e-5;              ///< The delay between the node and its network.

    // Returns the expected round-trip time between two nodes. Go: DistanceTo.
    Duration distance_to(const Coordinate& other) const;

    friend bool operator==(const Coordinate&, const Coordinate&) = default;
};

}  // namespace memberlist::serf
