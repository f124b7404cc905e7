// Reader: a typed cursor over msgpack values that accepts what go-msgpack v2.1.5 decodes
// into a Go field. Views point into the input.
//
// The first failure sticks, and every later read returns zero, so callers check once at the end.
//
// We do not use msgpack-c's visitor parser, because it is slower and allocates its stack on every
// parse. The exception is skipping unknown containers, which no memberlist sends: that needs a
// stack, so msgpack-c does it.
#pragma once

#include <concepts>
#include <cstdint>
#include <cstring>
#include <limits>
#include <string_view>

#include "memberlist/bytes.hpp"
#include "memberlist/error.hpp"
#include "msgpack/nilable_bytes.hpp"
#include "msgpack/value_head.hpp"

namespace memberlist::msgpack {

class Reader {
public:
    // `depth_max`: the deepest nesting of containers allowed in a skipped value.
    Reader(BytesView input, std::size_t depth_max)
        : next_(input.data()), end_(input.data() + input.size()), depth_max_(depth_max) {}

    struct StructHead {
        bool is_array = false;   // array of fields in declaration order, not a map
        std::uint64_t size = 0;  // entries or elements; 0 for nil
    };
    StructHead read_struct_head() {
        if (is_next_below(0x90) && *next_ >= 0x80) return {false, *next_++ & 0x0fu};
        return read_long_struct_head();
    }
    std::string_view read_key();
    // Consumes the next key if it equals `key`, which has at most 31 bytes. Returns whether it did.
    [[gnu::always_inline]] inline bool take_key(std::string_view key) {
        if (bytes_left() <= key.size() || *next_ != (0xa0u | key.size()) ||
            std::memcmp(next_ + 1, key.data(), key.size()) != 0)
            return false;
        next_ += 1 + key.size();
        return true;
    }
    // The number of elements of an array, or of entries of a map; 0 for nil. Fails if the input is
    // too short to hold them.
    std::size_t read_array_head() { return read_container_head(ValueKind::array); }
    std::size_t read_map_head() { return read_container_head(ValueKind::map); }

    // Each reads one field. nil reads as the zero value of any type.
    void read(bool& field);
    template <std::unsigned_integral T>
    void read(T& field) {
        if (has_failed() || !read_usual(field))
            field = static_cast<T>(read_unsigned(std::numeric_limits<T>::max()));
    }
    void read(std::int64_t& field);  // a Go int; numbers of 2^63 or more turn negative, as in Go
    void read(double& field);        // a Go float64
    void read(std::string_view& field);
    void read(BytesView& field);
    void read(NilableBytes& field);

    // Each reads a value if it has one of the forms that nearly all values of its type have, and
    // otherwise returns false. Always inlined, so that a reader used for nothing else stays in
    // registers. Not to be called after a failure.
    [[gnu::always_inline]] inline bool read_usual(bool& field);
    template <std::unsigned_integral T>
    [[gnu::always_inline]] inline bool read_usual(T& field);
    [[gnu::always_inline]] inline bool read_usual(std::int64_t& field);
    [[gnu::always_inline]] inline bool read_usual(std::string_view& field);
    [[gnu::always_inline]] inline bool read_usual(BytesView& field);
    [[gnu::always_inline]] inline bool read_usual(NilableBytes& field);

    // Skips one value of any type.
    void skip();

    // Refuses a value that is well-formed but not allowed.
    void fail(Errc reason);

    bool has_failed() const { return failure_ != Errc::ok; }
    // `ok`, `truncated`, `malformed_message` or `limit_exceeded`.
    Errc failure() const { return failure_; }
    BytesView rest() const { return {next_, end_}; }

private:
    struct Value {
        ValueHead head;  // kind `invalid` after a failure
        BytesView payload;
    };

    std::size_t bytes_left() const { return static_cast<std::size_t>(end_ - next_); }
    bool is_next_below(std::uint8_t type) const { return !has_failed() && next_ != end_ && *next_ < type; }
    StructHead read_long_struct_head();
    Value take();
    std::uint64_t read_unsigned(std::uint64_t max);
    std::size_t read_container_head(ValueKind kind);
    void skip_container();

    const std::uint8_t* next_;
    const std::uint8_t* end_;
    std::size_t depth_max_;
    Errc failure_ = Errc::ok;
};

// --- the hot path of every field, defined in the header so that it is inlined --------------------

inline void Reader::fail(Errc reason) {
    if (!has_failed()) failure_ = reason;
}

inline Reader::Value Reader::take() {
    if (has_failed()) return {};
    const auto head = parse_head(rest());
    if (!head || rest().size() - head->head_bytes < head->payload_bytes()) {
        fail(Errc::truncated);
        return {};
    }
    if (head->kind == ValueKind::invalid) fail(Errc::malformed_message);
    const BytesView payload =
        rest().subspan(head->head_bytes, static_cast<std::size_t>(head->payload_bytes()));
    next_ += head->head_bytes + payload.size();
    return {*head, payload};
}

inline std::uint64_t Reader::read_unsigned(std::uint64_t max) {
    const ValueHead head = take().head;
    if (head.kind == ValueKind::nil) return 0;
    const bool is_unsigned =
        head.kind == ValueKind::unsigned_integer ||
        (head.kind == ValueKind::signed_integer && static_cast<std::int64_t>(head.argument) >= 0);
    if (is_unsigned && head.argument <= max) return head.argument;
    fail(Errc::malformed_message);
    return 0;
}

inline void Reader::read(NilableBytes& field) {
    if (!has_failed() && read_usual(field)) return;
    const Value value = take();
    field = value.head.is_byte_string() ? NilableBytes(value.payload) : NilableBytes();
    if (!value.head.is_byte_string() && value.head.kind != ValueKind::nil) fail(Errc::malformed_message);
}

inline void Reader::read(BytesView& field) {
    NilableBytes value;
    read(value);
    field = value.bytes;
}

inline void Reader::read(std::string_view& field) {
    NilableBytes value;
    read(value);
    field = as_text(value.bytes);
}

inline bool Reader::read_usual(bool& field) {
    if (next_ == end_ || (*next_ & 0xfeu) != 0xc2) return false;
    field = *next_++ == 0xc3;
    return true;
}

// Reads a fixed-form number, which is its own type byte, or one of 1, 2, 4 or 8 bytes after the
// type byte.
template <std::unsigned_integral T>
inline bool Reader::read_usual(T& field) {
    if (next_ == end_) return false;
    if (*next_ < 0x80) {
        field = *next_++;
        return true;
    }
    const std::size_t bytes = std::size_t{1} << (*next_ & 3u);
    if ((*next_ & 0xfcu) != 0xcc || bytes > sizeof(T) || bytes_left() <= bytes) return false;
    ++next_;
    std::uint64_t number = 0;
    for (std::size_t i = 0; i < bytes; ++i) number = number << 8 | *next_++;
    field = static_cast<T>(number);
    return true;
}

inline bool Reader::read_usual(std::int64_t& field) {
    if (next_ == end_ || *next_ >= 0x80) return false;
    field = *next_++;
    return true;
}

// Reads nil, a fixstr (up to 31 bytes, with the length in the type byte) or a str16 (up to 65,535
// bytes).
inline bool Reader::read_usual(NilableBytes& field) {
    if (next_ == end_) return false;
    std::size_t head_bytes = 1;
    std::size_t size = *next_ & 0x1fu;
    if (*next_ == 0xc0) {
        field = NilableBytes();
        ++next_;
        return true;
    }
    if (*next_ == 0xda && bytes_left() > 2) {
        head_bytes = 3;
        size = static_cast<std::size_t>(next_[1] << 8 | next_[2]);
    } else if ((*next_ & 0xe0u) != 0xa0) {
        return false;
    }
    if (bytes_left() - head_bytes < size) return false;
    field = BytesView(next_ + head_bytes, size);
    next_ += head_bytes + size;
    return true;
}

inline bool Reader::read_usual(BytesView& field) {
    NilableBytes value;
    if (!read_usual(value)) return false;
    field = value.bytes;
    return true;
}

inline bool Reader::read_usual(std::string_view& field) {
    NilableBytes value;
    if (!read_usual(value)) return false;
    field = as_text(value.bytes);
    return true;
}

}  // namespace memberlist::msgpack
