// name_text: represents any name from the network as a single string, for outputs that have no room
// for a second field with its raw bytes.
#pragma once

#include <string>
#include <string_view>

#include "memberlist/encoding.hpp"
#include "memberlist/text.hpp"

namespace memberlist::status {

// Returns `name`, or "hex:" and its bytes in hexadecimal if it is not UTF-8. The agent's commands
// accept both. Two members never get the same text. Cuts what is longer than a member's name.
inline std::string name_text(std::string_view name) {
    constexpr std::size_t member_name_bytes_max = 512;
    constexpr std::string_view hex_prefix = "hex:";
    std::string text = render_text(name, member_name_bytes_max, TextForm::utf8);
    const bool is_exact = text == name && !name.starts_with(hex_prefix);
    if (is_exact || name.size() > member_name_bytes_max) return text;
    return std::string(hex_prefix) + to_hex(as_bytes(name));
}

}  // namespace memberlist::status
