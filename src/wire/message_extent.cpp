#include "wire/message_extent.hpp"

#include <array>
#include <string>
#include <utility>

#include "msgpack/reader.hpp"
#include "msgpack/struct_codec.hpp"
#include "msgpack/value_head.hpp"
#include "wire/message.hpp"
#include "wire/schema.hpp"
#include "wire/stream_header.hpp"

namespace memberlist::wire {

namespace {

// What a type byte says about the size of its value.
struct ValueSize {
    std::uint8_t bytes = 0;  // 0 if the type byte alone does not give the size
    std::uint8_t children = 0;
};

constexpr std::array<ValueSize, 256> value_sizes = [] {
    std::array<ValueSize, 256> sizes{};
    for (unsigned type = 0; type < 0x80; ++type) sizes[type].bytes = 1;
    for (unsigned type = 0xe0; type < 0x100; ++type) sizes[type].bytes = 1;
    for (std::uint8_t count = 0; count < 0x10; ++count) {
        sizes[0x80u + count] = {1, static_cast<std::uint8_t>(2 * count)};  // map
        sizes[0x90u + count] = {1, count};                                 // array
    }
    for (std::uint8_t size = 0; size < 0x20; ++size) sizes[0xa0u + size].bytes = 1 + size;
    sizes[0xc0].bytes = sizes[0xc2].bytes = sizes[0xc3].bytes = 1;  // nil, false, true
    for (unsigned power = 0; power < 4; ++power)                    // integers
        sizes[0xccu + power].bytes = sizes[0xd0u + power].bytes =
            static_cast<std::uint8_t>(1 + (1u << power));
    return sizes;
}();

}  // namespace

Result<std::optional<std::size_t>> MessageExtent::measure(BytesView buffer) {
    if (stage_ == Stage::type) {
        if (buffer.empty()) return std::optional<std::size_t>();
        if (const auto begun = begin(buffer.front()); !begun) return begun.error();
    }
    while (stage_ != Stage::end) {
        const auto skipped = skip_values(buffer);
        if (!skipped) return skipped.error();
        if (!*skipped) return std::optional<std::size_t>();
        if (const auto finished = finish_stage(buffer); !finished) return finished.error();
    }
    if (position_ > buffer.size()) return std::optional<std::size_t>();
    return std::optional(static_cast<std::size_t>(position_));
}

Result<void> MessageExtent::begin(std::uint8_t type) {
    switch (static_cast<MessageType>(type)) {
        case MessageType::ping:
        case MessageType::ack:
        case MessageType::error: stage_ = Stage::single_value; break;
        case MessageType::compress: stage_ = Stage::compressed; break;
        case MessageType::push_pull: stage_ = Stage::push_pull_header; break;
        case MessageType::user: stage_ = Stage::user_header; break;
        default: return invalid_stream_type(type);
    }
    position_ = 1;
    values_missing_ = 1;
    return {};
}

Result<bool> MessageExtent::skip_values(BytesView buffer) {
    while (values_missing_ > 0) {
        skip_plain_values(buffer);
        if (!is_within_limit()) return over_limit();
        if (values_missing_ == 0) break;
        if (position_ >= buffer.size()) return false;
        const auto head = msgpack::parse_head(buffer.subspan(static_cast<std::size_t>(position_)));
        if (!head) return false;
        if (head->kind == msgpack::ValueKind::invalid) return Errc::malformed_message;
        const std::uint64_t payload = head->payload_bytes();
        if (stage_ == Stage::compressed && payload > limits_->compressed_bytes) {
            return Error{Errc::limit_exceeded,
                         "compressed length (" + std::to_string(payload) + ") exceeds limit"};
        }
        position_ += head->head_bytes + payload;
        values_missing_ = values_missing_ - 1 + head->children();
        if (!is_within_limit()) return over_limit();
    }
    return position_ <= buffer.size();
}

// Works on local copies, which the compiler can keep in registers. The entries of a push/pull are
// skipped whole, because most look alike: where the keys are known, the CPU need not read a value's
// size before it looks at the next value.
void MessageExtent::skip_plain_values(BytesView buffer) {
    const bool has_members = stage_ == Stage::push_pull_nodes;
    std::uint64_t position = position_;
    std::uint64_t missing = values_missing_;
    while (missing > 0 && position < buffer.size()) {
        if (has_members) {
            const BytesView rest = buffer.subspan(static_cast<std::size_t>(position));
            if (const std::size_t bytes = msgpack::usual_struct_bytes<PushNodeState>(rest)) {
                position += bytes;
                --missing;
                continue;
            }
        }
        const ValueSize size = value_sizes[buffer[static_cast<std::size_t>(position)]];
        if (size.bytes == 0) break;
        position += size.bytes;
        missing = missing - 1 + size.children;
    }
    position_ = position;
    values_missing_ = missing;
}

Result<void> MessageExtent::finish_stage(BytesView buffer) {
    // The header of a push/pull or of a user message directly follows the type byte.
    const auto head = buffer.first(static_cast<std::size_t>(position_)).subspan(1);
    msgpack::Reader reader(head, limits_->msgpack_depth);
    if (stage_ == Stage::push_pull_header) {
        const auto header = read_push_pull_header(reader, *limits_);
        if (!header) return header.error();
        stage_ = Stage::push_pull_nodes;
        values_missing_ = static_cast<std::uint64_t>(header->nodes);
        trailing_bytes_ = static_cast<std::uint64_t>(header->user_state_bytes);
        if (!is_within_limit()) return over_limit();
        return {};
    }
    if (stage_ == Stage::user_header) {
        const auto header = read_user_stream_header(reader, *limits_);
        if (!header) return header.error();
        trailing_bytes_ = static_cast<std::uint64_t>(header->payload_bytes);
    }
    position_ += std::exchange(trailing_bytes_, 0);
    stage_ = Stage::end;
    if (!is_within_limit()) return over_limit();
    return {};
}

// A value takes at least one byte, so a claimed count is bounded like a claimed length. It can
// neither cause a long loop nor overflow.
std::uint64_t MessageExtent::size_min() const { return position_ + values_missing_ + trailing_bytes_; }

bool MessageExtent::is_within_limit() const { return size_min() <= limits_->stream_message_bytes; }

Error MessageExtent::over_limit() const {
    return Error{Errc::limit_exceeded, "message length (" + std::to_string(size_min()) + ") exceeds limit"};
}

}  // namespace memberlist::wire
