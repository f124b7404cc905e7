// Encodes and parses the six-byte vector of protocol versions that each member announces, and
// checks whether two nodes' versions are compatible.
#pragma once

#include <algorithm>
#include <array>
#include <optional>
#include <string>

#include "memberlist/bytes.hpp"
#include "memberlist/node.hpp"

namespace memberlist::core {

// The highest version that a peer reports decides what it understands, whatever version it speaks.
inline constexpr std::uint8_t protocol_with_stream_ping = 3;
inline constexpr std::uint8_t protocol_with_nack = 4;
inline constexpr std::uint8_t protocol_with_crc = 5;

inline bool understands_crc(const ProtocolVersions& versions) {
    return versions.protocol_max >= protocol_with_crc;
}

inline std::array<std::uint8_t, 6> version_bytes(const ProtocolVersions& v) {
    return {v.protocol_min, v.protocol_max, v.protocol, v.delegate_min, v.delegate_max, v.delegate};
}

// Whether the version vector from a message equals the `known` versions.
inline bool repeats_versions(const ProtocolVersions& known, BytesView vector) {
    return vector.size() >= 6 &&
           known == ProtocolVersions{vector[0], vector[1], vector[2], vector[3], vector[4], vector[5]};
}

// nullopt if the vector is too short, or if its range of protocol versions is empty or includes 0.
inline std::optional<ProtocolVersions> parse_versions(BytesView b) {
    if (b.size() < 6 || b[0] == 0 || b[1] == 0 || b[0] > b[1]) return std::nullopt;
    return ProtocolVersions{b[0], b[1], b[2], b[3], b[4], b[5]};
}

// Returns why a node with the versions `theirs` cannot be a member together with us, as a clause
// such as "it speaks protocol version 9, outside its own range 1 to 5"; nullopt if it can.
//
// Each side must understand the version that the other one speaks, of the protocol and of the
// application's own protocol. Go: state.go verifyProtocol, which applies the same rule to all
// members of a push/pull at once. One member that fits nobody then blocks every push/pull.
std::optional<std::string> incompatibility(const ProtocolVersions& theirs, const ProtocolVersions& ours);

}  // namespace memberlist::core
