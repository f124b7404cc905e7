// Recognizes a key that was given in hexadecimal, as Docker logs its keys. The 32 digits of such a
// key are valid base64, too, so the tools have read them as 24 other bytes.
#pragma once

#include <span>

#include "memberlist/bytes.hpp"

namespace memberlist::tools {

// Whether the base64 of one of the keys consists of hexadecimal digits only. A random key does so
// less than once in 10^14 times.
bool has_hexadecimal_key(std::span<const Bytes> keys);

// What to say if decryption fails with such a key. It does not repeat the key.
inline constexpr const char* hexadecimal_key_advice =
    "A key was given as 32 hexadecimal digits, as Docker logs them, but keys are read as base64. "
    "Convert it first: printf %s DIGITS | xxd -r -p | base64";

}  // namespace memberlist::tools
