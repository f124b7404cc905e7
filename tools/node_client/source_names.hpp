// The names under which the tools send pings. In a capture, they tell a tool from a member.
#pragma once

#include <string_view>

namespace memberlist::tools {

inline constexpr std::string_view doctor_source_name = "memberlist-doctor";
inline constexpr std::string_view ping_source_name = "memberlist-debug-ping";

}  // namespace memberlist::tools
