// The score by which Members::owners() ranks members for a key. docs/internals/topics.md specifies
// it, so it must never change.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/rng.hpp"

#include "memberlist/bytes.hpp"

namespace memberlist::api {

inline std::uint64_t fnv1a(std::string_view text) {
    std::uint64_t hash = 0xcbf2'9ce4'8422'2325;
    for (const std::uint8_t byte : as_bytes(text)) hash = (hash ^ byte) * 0x100'0000'01b3;
    return hash;
}

inline std::uint64_t hash_of_key(std::string_view key) { return scrambled(fnv1a(key)); }

// `of_name` is the fnv1a() of the member's name.
inline std::uint64_t owner_score(std::uint64_t of_name, std::uint64_t of_key) {
    return scrambled(of_name ^ of_key);
}

}  // namespace memberlist::api
