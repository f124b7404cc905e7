// Single msgpack values as go-msgpack v2.1.5 writes them in its old-spec profile: how many bytes
// each takes, and the bytes.
//
// Unsigned Go types take the narrowest unsigned form, Go `int`s the narrowest signed form. Text and
// bytes are old-spec raw, never str8 or bin, which go-msgpack 0.5 rejects for keys and text.
//
// encoded_bytes() returns the size of a value. put() writes it to a place that has as much room,
// and returns its end. Both are inlined, because a message has many values.
#pragma once

#include <bit>
#include <concepts>
#include <cstdint>
#include <cstring>
#include <limits>
#include <string_view>
#include <type_traits>

#include "base/assert.hpp"
#include "memberlist/bytes.hpp"
#include "msgpack/nilable_bytes.hpp"

namespace memberlist::msgpack {

// The type byte of a value and the number after it, of 0, 1, 2, 4 or 8 bytes.
struct EncodedHead {
    std::uint8_t type;
    std::uint8_t number_bytes = 0;
    std::uint64_t number = 0;
};

// --- the head of each type -----------------------------------------------------------------------

// The head of an integer, in the narrowest form that holds `magnitude`. `type` is the type byte of
// the one-byte form; the type bytes of the wider forms follow it.
constexpr EncodedHead numbered_head(unsigned type, std::uint64_t number, std::uint64_t magnitude) {
    const unsigned power =
        unsigned{magnitude > 0xff} + unsigned{magnitude > 0xffff} + unsigned{magnitude > 0xffff'ffff};
    return {static_cast<std::uint8_t>(type + power), static_cast<std::uint8_t>(1u << power), number};
}

constexpr EncodedHead head_of(std::unsigned_integral auto value) {
    if (value < 0x80) return {static_cast<std::uint8_t>(value)};
    return numbered_head(0xcc, value, value);
}

// Go: msgpack.go EncodeInt. 200 is d1 00c8, not cc c8.
constexpr EncodedHead head_of(std::int64_t value) {
    const auto bits = static_cast<std::uint64_t>(value);
    if (value >= -0x20 && value < 0x80) return {static_cast<std::uint8_t>(bits)};
    // Doubling the magnitude makes room for the sign bit.
    return numbered_head(0xd0, bits, 2 * (value < 0 ? ~bits : bits));
}

constexpr EncodedHead head_of(bool value) { return {static_cast<std::uint8_t>(value ? 0xc3 : 0xc2)}; }
constexpr EncodedHead head_of(double value) { return {0xcb, 8, std::bit_cast<std::uint64_t>(value)}; }

// The head of a container or byte string. A size below `short_max` is added to the type byte
// `short_type`. `type` is the type byte of the form with a 16-bit size.
constexpr EncodedHead sized_head(unsigned short_type, unsigned short_max, unsigned type, std::size_t size) {
    MEMBERLIST_ASSERT(size <= std::numeric_limits<std::uint32_t>::max());
    if (size < short_max) return {static_cast<std::uint8_t>(short_type + size)};
    if (size <= 0xffff) return {static_cast<std::uint8_t>(type), 2, size};
    return {static_cast<std::uint8_t>(type + 1), 4, size};
}
constexpr EncodedHead raw_head(std::size_t size) { return sized_head(0xa0, 0x20, 0xda, size); }
constexpr EncodedHead array_head(std::size_t size) { return sized_head(0x90, 0x10, 0xdc, size); }
constexpr EncodedHead map_head(std::size_t size) { return sized_head(0x80, 0x10, 0xde, size); }
constexpr EncodedHead nil_head{0xc0};

// --- sizes ---------------------------------------------------------------------------------------

constexpr std::size_t encoded_bytes(const EncodedHead& head) { return 1u + head.number_bytes; }
template <class T>
requires std::is_arithmetic_v<T>
constexpr std::size_t encoded_bytes(T value) { return encoded_bytes(head_of(value)); }
inline std::size_t encoded_bytes(BytesView bytes) {
    return encoded_bytes(raw_head(bytes.size())) + bytes.size();
}
inline std::size_t encoded_bytes(std::string_view text) { return encoded_bytes(as_bytes(text)); }
inline std::size_t encoded_bytes(const NilableBytes& bytes) {
    return bytes.is_nil ? 1 : encoded_bytes(bytes.bytes);
}

// --- the bytes -----------------------------------------------------------------------------------

inline std::uint8_t* put(std::uint8_t* at, const EncodedHead& head) {
    *at++ = head.type;
    for (unsigned left = head.number_bytes; left > 0; --left)
        *at++ = static_cast<std::uint8_t>(head.number >> (8 * (left - 1)));
    return at;
}
template <class T>
requires std::is_arithmetic_v<T> std::uint8_t* put(std::uint8_t* at, T value) {
    return put(at, head_of(value));
}
inline std::uint8_t* put(std::uint8_t* at, BytesView bytes) {
    at = put(at, raw_head(bytes.size()));
    if (!bytes.empty()) std::memcpy(at, bytes.data(), bytes.size());
    return at + bytes.size();
}
inline std::uint8_t* put(std::uint8_t* at, std::string_view text) { return put(at, as_bytes(text)); }
inline std::uint8_t* put(std::uint8_t* at, const NilableBytes& bytes) {
    return bytes.is_nil ? put(at, nil_head) : put(at, bytes.bytes);
}

// Writes a map key of at most 31 bytes. Always inlined, so that the key's size is a constant.
[[gnu::always_inline]] inline std::uint8_t* put_key(std::uint8_t* at, std::string_view key) {
    *at = static_cast<std::uint8_t>(0xa0u | key.size());
    std::memcpy(at + 1, key.data(), key.size());
    return at + 1 + key.size();
}

}  // namespace memberlist::msgpack
