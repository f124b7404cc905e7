// Coordinates: finds our place in the space of round-trip times (Go: coordinate/client.go).
//
// Vivaldi (Dabek, Cox, Kaashoek, Morris: "Vivaldi: A Decentralized Network Coordinate System",
// 2004), with the extensions of Ledlie and others and Serf's constants. Each measured round trip
// pulls us closer to the peer or pushes us away. Not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/rng.hpp"
#include "memberlist/bytes.hpp"
#include "serf/coordinate.hpp"

namespace memberlist::serf {

// The last round trips to a peer, in seconds.
using RoundTrips = std::vector<double>;

class Coordinates {
public:
    // `rng` outlives this object. It chooses a direction where two nodes are at the same place.
    explicit Coordinates(Rng& rng) : rng_(rng) {}

    const Coordinate& ours() const { return ours_; }
    // Moves our coordinate according to a measured round trip to a peer. `known` holds the last
    // round trips to that peer, and `round_trip` is added to it. Returns false, and changes
    // nothing, if the coordinate or the time is out of range.
    bool update(const Coordinate& theirs, Duration round_trip, RoundTrips& known);
    // How often our coordinate became invalid and we started again.
    std::uint64_t resets() const { return resets_; }

private:
    static constexpr std::size_t adjustment_window = 20;

    void move(const Coordinate& theirs, double round_trip);
    void adjust(const Coordinate& theirs, double round_trip);
    void push_away(double force, const Coordinate& from);

    Rng& rng_;
    Coordinate ours_;
    std::array<double, adjustment_window> adjustments_{};
    std::size_t next_adjustment_ = 0;
    std::uint64_t resets_ = 0;
};

// Encodes a coordinate as the payload with which we acknowledge a ping.
Bytes encode_coordinate(const Coordinate& coordinate);
// Returns nullopt if the payload is malformed or has another version.
std::optional<Coordinate> decode_coordinate(BytesView payload);

}  // namespace memberlist::serf
