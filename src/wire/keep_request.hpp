// The first message of a stream that is to be kept for more messages (docs/internals/topics.md).
//
// It is an empty user message whose header has one more field, {"Keep": true, "UserMsgLen": 0}. Go
// skips the field, does not tell its delegate, and closes the stream (net.go readUserMsg).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace memberlist::wire {

inline constexpr std::array<std::uint8_t, 20> keep_request{
    0x08, 0x82, 0xa4, 'K', 'e', 'e', 'p', 0xc3, 0xaa, 'U', 's', 'e', 'r', 'M', 's', 'g', 'L', 'e', 'n', 0x00};

// The most payload in one batch of messages on a kept stream, if the messages can be cut into
// pieces.
inline constexpr std::size_t batch_payload_bytes_max = 4 << 20;
// The largest batch, including the headers of its records and of the user message around it.
inline constexpr std::size_t batch_bytes_max = batch_payload_bytes_max + (64 << 10);

}  // namespace memberlist::wire
