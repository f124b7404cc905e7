// What a Serf node adds to its confirmation of a new key if it does not save its keys. The agent's
// `keys rotate` looks for exactly this text in the answers of other members, so it never changes.
#pragma once

#include <string_view>

namespace memberlist {

inline constexpr std::string_view unsaved_key_note = "the key is installed, but not saved";

}  // namespace memberlist
