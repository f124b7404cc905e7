// Bytes as text: hexadecimal and base64. Thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "memberlist/bytes.hpp"
#include "memberlist/export.hpp"
#include "memberlist/result.hpp"

namespace memberlist {

// Returns two lowercase digits for each byte.
MEMBERLIST_API std::string to_hex(BytesView bytes);
// Reads bytes from hexadecimal digits. Ignores white space.
// Errors:
// - `invalid_argument`: the detail gives the position of the first character that is not a digit,
//   or says that the number of digits is odd.
MEMBERLIST_API Result<Bytes> parse_hex(std::string_view text);

// Returns the bytes in base64, with the standard alphabet and padding.
MEMBERLIST_API std::string to_base64(BytesView bytes);
// Reads base64 with the standard alphabet and padding, and without white space.
// Errors:
// - `invalid_argument`: the text is not valid base64. The detail does not repeat the text, which
//   may be a key.
MEMBERLIST_API Result<Bytes> parse_base64(std::string_view text);

}  // namespace memberlist
