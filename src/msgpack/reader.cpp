#include "msgpack/reader.hpp"

#include <bit>

#include <msgpack/null_visitor.hpp>
#include <msgpack/unpack.hpp>

namespace memberlist::msgpack {

namespace {

// Bounds on one struct, so that it costs less than 10 ms however large the message is. No
// memberlist sends more than 7 fields, or a container under an unknown key.
constexpr std::uint64_t fields_max = 64;
constexpr std::size_t unknown_container_bytes_max = 16 * 1024;

// Skips values nested at most `depth_max` containers deep.
class DepthBound : public ::msgpack::null_visitor {
public:
    explicit DepthBound(std::size_t depth_max) : levels_left_(depth_max) {}

    bool start_array(std::uint32_t) { return enter(); }
    bool start_map(std::uint32_t) { return enter(); }
    bool end_array() { return leave(); }
    bool end_map() { return leave(); }
    void insufficient_bytes(std::size_t, std::size_t) { failure_ = Errc::truncated; }

    Errc failure() const { return failure_; }

private:
    bool enter() {
        if (levels_left_ == 0) {
            failure_ = Errc::limit_exceeded;
            return false;
        }
        --levels_left_;
        return true;
    }
    bool leave() {
        ++levels_left_;
        return true;
    }

    std::size_t levels_left_;
    Errc failure_ = Errc::malformed_message;
};

}  // namespace

Reader::StructHead Reader::read_long_struct_head() {
    const ValueHead head = take().head;
    if (head.is_container() && head.argument > fields_max) {
        fail(head.argument > rest().size() ? Errc::truncated : Errc::limit_exceeded);
    } else if (head.is_container()) {
        return {head.kind == ValueKind::array, head.argument};
    } else if (head.kind != ValueKind::nil) {
        fail(Errc::malformed_message);
    }
    return {};
}

std::size_t Reader::read_container_head(ValueKind kind) {
    const ValueHead head = take().head;
    if (head.kind == ValueKind::nil || has_failed()) return 0;
    if (head.kind != kind) {
        fail(Errc::malformed_message);
    } else if (head.children() > rest().size()) {
        fail(Errc::truncated);
    } else {
        return static_cast<std::size_t>(head.argument);
    }
    return 0;
}

// Go: decode.go decStructFieldKey accepts any byte string. There, an empty or nil key causes an
// index panic, which becomes a decode error.
std::string_view Reader::read_key() {
    const Value value = take();
    if (!value.head.is_byte_string() || value.payload.empty()) fail(Errc::malformed_message);
    return as_text(value.payload);
}

// Go: msgpack.go DecodeBool, which accepts the fixed-form 0 and 1 but no wider integers.
void Reader::read(bool& field) {
    const ValueHead head = take().head;
    const bool is_fixed_number =
        head.kind == ValueKind::unsigned_integer && head.head_bytes == 1 && head.argument <= 1;
    if (head.kind != ValueKind::boolean && head.kind != ValueKind::nil && !is_fixed_number)
        fail(Errc::malformed_message);
    field = !has_failed() && head.argument == 1;
}

void Reader::read(std::int64_t& field) {
    const ValueHead head = take().head;
    const bool is_integer =
        head.kind == ValueKind::unsigned_integer || head.kind == ValueKind::signed_integer;
    if (!is_integer && head.kind != ValueKind::nil) fail(Errc::malformed_message);
    field = is_integer ? static_cast<std::int64_t>(head.argument) : 0;
}

// Go: msgpack.go DecodeFloat64, which accepts integers as well.
void Reader::read(double& field) {
    const ValueHead head = take().head;
    switch (head.kind) {
        case ValueKind::nil: field = 0; return;
        case ValueKind::floating:
            field = head.head_bytes == 9 ? std::bit_cast<double>(head.argument)
                                         : std::bit_cast<float>(static_cast<std::uint32_t>(head.argument));
            return;
        case ValueKind::unsigned_integer: field = static_cast<double>(head.argument); return;
        case ValueKind::signed_integer:
            field = static_cast<double>(static_cast<std::int64_t>(head.argument));
            return;
        default: field = 0; fail(Errc::malformed_message);
    }
}

void Reader::skip() {
    const auto head = parse_head(rest());
    if (head && head->is_container() && !has_failed()) {
        skip_container();
    } else {
        take();
    }
}

void Reader::skip_container() {
    DepthBound visitor(depth_max_);
    const bool is_bounded = bytes_left() > unknown_container_bytes_max;
    const std::string_view text =
        as_text(rest().first(is_bounded ? unknown_container_bytes_max : bytes_left()));
    std::size_t parsed = 0;
    try {
        const bool is_sound = ::msgpack::parse(text.data(), text.size(), parsed, visitor);
        next_ += parsed;
        if (!is_sound)
            fail(is_bounded && visitor.failure() == Errc::truncated ? Errc::limit_exceeded
                                                                    : visitor.failure());
        // msgpack-c throws for an extension of 2^32-1 bytes on platforms where size_t has 32 bits.
    } catch (const ::msgpack::unpack_error&) {
        fail(Errc::malformed_message);
    }
}

}  // namespace memberlist::msgpack
