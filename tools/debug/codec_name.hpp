// The name of memberlist-debug-codec, with which its error messages begin.
#pragma once

namespace memberlist::tools {

inline constexpr const char* codec_name = "memberlist-debug-codec";

}  // namespace memberlist::tools
