// The headers that precede raw bytes on a stream: those of a push/pull and of a user message.
//
// Their numbers are Go `int`s. They are checked as they are read, so callers never see a negative
// or excessive count.
#pragma once

#include <cstdint>

#include "memberlist/result.hpp"
#include "msgpack/reader.hpp"
#include "wire/limits.hpp"

namespace memberlist::wire {

struct PushPullHeader {
    bool join = false;
    std::int64_t nodes = 0;
    std::int64_t user_state_bytes = 0;
};

struct UserStreamHeader {
    std::int64_t payload_bytes = 0;
};

// Both functions leave `reader` positioned after the header. A `limit_exceeded` error has the same
// text as in Go.
Result<PushPullHeader> read_push_pull_header(msgpack::Reader& reader, const Limits& limits);
Result<UserStreamHeader> read_user_stream_header(msgpack::Reader& reader, const Limits& limits);
// Whether the header at the start of `body` announces more than Limits::user_state_bytes.
bool has_too_much_user_state(BytesView body, const Limits& limits);

// The error for a type byte that no stream message may start with.
Error invalid_stream_type(std::uint8_t type);

}  // namespace memberlist::wire
