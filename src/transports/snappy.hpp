// Decompresses data in Snappy's block format, the variant without stream framing.
#pragma once

#include "memberlist/bytes.hpp"
#include "memberlist/result.hpp"

namespace memberlist::transports {

// Appends at most `output_max` bytes. Errors, which leave `out` unchanged: `malformed_compression`
// and `limit_exceeded`.
Result<void> expand_snappy(BytesView data, std::size_t output_max, Bytes& out);

}  // namespace memberlist::transports
