// MessageExtent: finds where the stream message at the start of a growing buffer ends.
//
// Call it with the whole buffer each time more has arrived; the total work is linear in the bytes,
// however they are split. Handles PING, ACK, PUSH_PULL, USER, ERROR and COMPRESS. (ENCRYPT messages
// start with their length and are handled by `src/frame`.) Allocates nothing. Checks lengths and
// counts against the limits before waiting for the bytes. It finds only the end:
// decode_stream_message may still refuse the message, for example for a wrong field type or values
// nested too deeply. Not thread-safe.
#pragma once

#include <cstdint>
#include <optional>

#include "memberlist/bytes.hpp"
#include "memberlist/result.hpp"
#include "wire/limits.hpp"

namespace memberlist::wire {

class MessageExtent {
public:
    // `limits` must outlive this object.
    explicit MessageExtent(const Limits& limits) : limits_(&limits) {}

    // Returns the size of the message once it is complete, or nullopt while bytes are missing.
    // `buffer` must begin with the bytes of the previous call. Errors: `unknown_message_type`,
    // `malformed_message`, `limit_exceeded`; do not call again after one.
    Result<std::optional<std::size_t>> measure(BytesView buffer);
    // False once the message is known to exceed Limits::stream_message_bytes.
    bool is_within_limit() const;

private:
    enum class Stage : std::uint8_t {
        type,
        single_value,
        compressed,
        push_pull_header,
        push_pull_nodes,
        user_header,
        end
    };

    Result<void> begin(std::uint8_t type);
    // Skips the values of this stage. Returns true once no value is missing and all bytes of the
    // last one have arrived.
    Result<bool> skip_values(BytesView buffer);
    // The fast path: skips values whose size follows from their type byte, as it does for nearly
    // all.
    void skip_plain_values(BytesView buffer);
    Result<void> finish_stage(BytesView buffer);
    std::uint64_t size_min() const;
    Error over_limit() const;

    const Limits* limits_;
    Stage stage_ = Stage::type;
    // The offset up to which the message has been measured. It may lie beyond the bytes that have
    // arrived.
    std::uint64_t position_ = 0;
    // Msgpack values from position_ to the end of the stage, including nested ones.
    std::uint64_t values_missing_ = 0;
    std::uint64_t trailing_bytes_ = 0;  // raw bytes after the last value
};

}  // namespace memberlist::wire
