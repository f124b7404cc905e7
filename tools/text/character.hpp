// One character of a text in UTF-8.
#pragma once

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>

namespace memberlist::tools {

// The first and the last code point of a range.
using CharacterRange = std::pair<char32_t, char32_t>;

struct Character {
    char32_t code = 0;
    std::size_t bytes = 1;

    bool is_in(std::span<const CharacterRange> ranges) const {
        return std::ranges::any_of(
            ranges, [&](const auto& range) { return code >= range.first && code <= range.second; });
    }
};

// Decodes the first character of `text`, which must not be empty. The code point is right only for
// valid UTF-8.
inline Character first_character(std::string_view text) {
    const auto lead = static_cast<unsigned char>(text.front());
    if (lead < 0xc0) return {lead, 1};
    const std::size_t bytes = std::min<std::size_t>(text.size(), lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2);
    char32_t code = lead & (0x7fU >> bytes);
    for (const char next : text.substr(1, bytes - 1))
        code = code << 6 | (static_cast<unsigned char>(next) & 0x3fU);
    return {code, bytes};
}

}  // namespace memberlist::tools
