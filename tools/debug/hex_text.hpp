// Parses hexadecimal text in the forms in which people copy it from other programs.
#pragma once

#include <string_view>

#include "memberlist/bytes.hpp"
#include "memberlist/result.hpp"

namespace memberlist::tools {

// Reads "0282 a7", "02:82:a7", "02-82-A7", "\x02\x82" and arrays such as "{0x2, 0x82}". Skips
// comments. Error: `invalid_argument`, whose detail gives the position in the text.
Result<Bytes> parse_hex_list(std::string_view text);

// Like parse_hex_list(), but also reads the dumps of Wireshark, xxd, hexdump -C, od -t x1 and Go's
// hex.Dump. Their lines begin with an offset, and may end with the bytes as text.
Result<Bytes> parse_hex_list_or_dump(std::string_view text);

}  // namespace memberlist::tools
