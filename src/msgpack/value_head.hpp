// The head of a msgpack value: its type byte and the number after it. Used by Reader and
// MessageExtent.
#pragma once

#include <cstdint>
#include <optional>

#include "memberlist/bytes.hpp"

namespace memberlist::msgpack {

enum class ValueKind : std::uint8_t {
    nil,
    boolean,
    unsigned_integer,
    signed_integer,
    floating,
    raw,     // fixstr, str8, str16, str32: text or bytes in the old profile
    binary,  // bin8, bin16, bin32
    array,
    map,
    extension,
    invalid,  // c1, unassigned in the format
};

struct ValueHead {
    ValueKind kind = ValueKind::invalid;
    std::uint8_t head_bytes = 0;
    // The integer (sign-extended), the boolean (0 or 1), the bits of a float, or the count or
    // length.
    std::uint64_t argument = 0;

    bool is_container() const { return kind == ValueKind::array || kind == ValueKind::map; }
    bool is_byte_string() const { return kind == ValueKind::raw || kind == ValueKind::binary; }

    // The size of the value's content: the bytes between this head and the next head.
    std::uint64_t payload_bytes() const {
        if (kind == ValueKind::extension) return argument + 1;  // plus the extension's type byte
        return is_byte_string() ? argument : 0;
    }
    // The number of values directly inside an array or map. Keys count as values.
    std::uint64_t children() const {
        if (kind == ValueKind::map) return 2 * argument;
        return kind == ValueKind::array ? argument : 0;
    }
};

// The slow path of parse_head(), for a type byte of 0xc0 or more.
std::optional<ValueHead> parse_long_head(BytesView input);

// Parses the head of the value at the start of `input`; nullopt if `input` ends inside the head.
// Defined inline, because most heads are a single byte, and a message has many.
inline std::optional<ValueHead> parse_head(BytesView input) {
    if (input.empty()) return std::nullopt;
    const std::uint8_t type = input.front();
    if (type < 0x80) return ValueHead{ValueKind::unsigned_integer, 1, type};
    if (type < 0x90) return ValueHead{ValueKind::map, 1, type & 0x0fu};
    if (type < 0xa0) return ValueHead{ValueKind::array, 1, type & 0x0fu};
    if (type < 0xc0) return ValueHead{ValueKind::raw, 1, type & 0x1fu};
    return parse_long_head(input);
}

}  // namespace memberlist::msgpack
