// Replaces the content of a file. This is the system-specific part of write_back(); the guarantees
// are listed in files/write_back.hpp.
#pragma once

#include <string>
#include <string_view>
#include <system_error>

namespace memberlist::os {

// `path` leads to a regular file, or to one that does not exist yet. On Windows, the file is always
// replaced by a file that only its owner can use.
std::error_code rewrite_file(const std::string& path, std::string_view text, unsigned new_mode);

}  // namespace memberlist::os
