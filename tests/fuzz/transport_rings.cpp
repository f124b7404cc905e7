// dskit's rings, and Snappy. Input: the state of a push/pull, a Snappy block, and a ring's
// protobuf.
#include <cmath>

#include "fuzz_target.hpp"
#include "transports/rings.hpp"
#include "transports/snappy.hpp"

namespace memberlist::fuzz {
namespace {

void append_varint(std::size_t number, Bytes& out) {
    for (; number >= 0x80; number >>= 7) out.push_back(static_cast<std::uint8_t>(number | 0x80));
    out.push_back(static_cast<std::uint8_t>(number));
}

// The state with this ring, in a Snappy block of one literal.
Bytes state_around(BytesView ring, const std::string& codec) {
    Bytes block;
    append_varint(ring.size(), block);
    block.push_back(63 << 2);
    for (int i = 0; i < 4; ++i) block.push_back(static_cast<std::uint8_t>((ring.size() - 1) >> (8 * i)));
    append(block, ring);
    Bytes pair = to_bytes(std::string{'\x1a', static_cast<char>(codec.size())} + codec + '\x12');
    append_varint(block.size(), pair);
    append(pair, block);
    Bytes state;
    for (int i = 3; i >= 0; --i) state.push_back(static_cast<std::uint8_t>(pair.size() >> (8 * i)));
    append(state, pair);
    return state;
}

// The shares of a zone with tokens add up to all keys.
void check_state(BytesView state) {
    const auto found = transports::read_rings(state);
    if (!found) return;
    for (const auto& ring : found->partitions) {
        double shares = 0;
        for (const auto& [id, partition] : ring.second) shares += partition.share;
        FUZZ_CHECK(shares == 0 || std::abs(shares - 1) < 1e-9);
    }
    for (const auto& ring : found->rings) {
        std::map<std::string, double> zones;
        for (const auto& [id, instance] : ring.second) {
            FUZZ_CHECK(instance.share >= 0 && (instance.tokens > 0 || instance.share == 0));
            FUZZ_CHECK(!instance.state_name().empty() && !instance.heartbeat_age_text(1'800'000'000).empty());
            if (instance.tokens > 0) zones[instance.zone] += instance.share;
        }
        for (const auto& zone : zones) FUZZ_CHECK(std::abs(zone.second - 1) < 1e-9);
    }
}

}  // namespace

void fuzz_one(BytesView input) {
    constexpr std::size_t output_max = 10'000;
    Bytes out{1};
    const bool is_expanded = transports::expand_snappy(input, output_max, out).has_value();
    FUZZ_CHECK(out.front() == 1 && out.size() <= 1 + (is_expanded ? output_max : 0));
    check_state(input);
    if (input.empty()) return;
    for (const char* const codec : {"ringDesc", "partitionRingDesc"}) check_state(state_around(input, codec));
}

}  // namespace memberlist::fuzz
