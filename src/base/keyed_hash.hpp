// KeyedHash: the hash of every table whose keys come from the network.
//
// SipHash-1-3 (Aumasson and Bernstein, "SipHash: a fast short-input PRF", 2012) with a secret key.
// Anybody can compute a hash without a secret, and therefore send thousands of names that share one
// bucket. Each look-up then compares all of them. Go: the runtime's maps, which have a secret too.
//
// The key must not change what a node does: never iterate over such a table where the order
// matters.
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "memberlist/capabilities.hpp"

namespace memberlist {

struct HashKey {
    std::uint64_t first = 0;
    std::uint64_t second = 0;

    // Returns nullopt if there is no entropy.
    static std::optional<HashKey> draw(Entropy& entropy) {
        std::array<std::uint8_t, 16> bytes{};
        if (!entropy.fill(bytes)) return std::nullopt;
        return std::bit_cast<HashKey>(bytes);
    }
};

namespace siphash {

struct State {
    std::uint64_t a, b, c, d;

    constexpr void mix(int rounds) {
        for (; rounds > 0; --rounds) {
            a += b;
            c += d;
            b = std::rotl(b, 13) ^ a;
            d = std::rotl(d, 16) ^ c;
            a = std::rotl(a, 32) + d;
            c += b;
            b = std::rotl(b, 17) ^ c;
            d = std::rotl(d, 21) ^ a;
            c = std::rotl(c, 32);
        }
    }
};

// Reads a little-endian number.
template <class Number>
std::uint64_t read(const char* bytes) {
    Number value = 0;
    std::memcpy(&value, bytes, sizeof(value));
    if constexpr (std::endian::native == std::endian::little) return value;
    const std::uint64_t wide = value;
    std::uint64_t swapped = 0;
    for (std::size_t i = 0; i < sizeof(value); ++i)
        swapped |= ((wide >> 8 * i) & 0xffU) << 8 * (sizeof(value) - 1 - i);
    return swapped;
}

// Reads what follows the last whole word, fewer than 8 bytes, as a little-endian number.
inline std::uint64_t read_tail(std::string_view text) {
    const char* end = text.data() + text.size();
    const std::size_t size = text.size() % 8;
    if (size == 0) return 0;
    // A single load is faster. Shift out the bytes that belong to the previous word.
    if (text.size() > 8) return read<std::uint64_t>(end - 8) >> 8 * (8 - size);
    std::uint64_t value = 0;
    if ((size & 1U) != 0) value = read<std::uint8_t>(end -= 1);
    if ((size & 2U) != 0) value = value << 16 | read<std::uint16_t>(end -= 2);
    if ((size & 4U) != 0) value = value << 32 | read<std::uint32_t>(end - 4);
    return value;
}

template <int rounds_per_word, int final_rounds>
std::uint64_t hash(const HashKey& key, std::string_view text) {
    State v{key.first ^ 0x736f6d6570736575, key.second ^ 0x646f72616e646f6d, key.first ^ 0x6c7967656e657261,
            key.second ^ 0x7465646279746573};
    const auto add = [&](std::uint64_t word) {
        v.d ^= word;
        v.mix(rounds_per_word);
        v.a ^= word;
    };
    const char* const end = text.data() + text.size() / 8 * 8;
    for (const char* at = text.data(); at != end; at += 8) add(read<std::uint64_t>(at));
    add(read_tail(text) | std::uint64_t{text.size()} << 56);
    v.c ^= 0xff;
    v.mix(final_rounds);
    return v.a ^ v.b ^ v.c ^ v.d;
}

}  // namespace siphash

class KeyedHash {
public:
    using is_transparent = void;

    explicit KeyedHash(const HashKey& key) : key_(key) {}
    // Deliberately not noexcept: otherwise libstdc++ does not store hashes, and computes those of
    // other names in the bucket during a look-up.
    std::size_t operator()(std::string_view text) const { return siphash::hash<1, 3>(key_, text); }

private:
    HashKey key_;
};

// A hash table for names from the network. Pass the number of buckets (0) and `KeyedHash(key)` to
// its constructor.
template <class Value>
using NameTable = std::unordered_map<std::string, Value, KeyedHash, std::equal_to<>>;

}  // namespace memberlist
