// Writes the text files that belong to users, such as the keyring.
#pragma once

#include <string>
#include <string_view>

#include "memberlist/result.hpp"

namespace memberlist {

// Makes `text` the content of the file, on the disk. Follows symbolic links, and keeps hard links,
// mode, owner and ACL. Replaces the file in one step if possible; otherwise, as for a file that is
// mounted into a container, overwrites it. After an error, it has its old content. If it does not
// exist, it gets `new_mode`, less the umask. Errors: those of the system, and `invalid_argument`.
Result<void> write_back(const std::string& path, std::string_view text, unsigned new_mode = 0600);

}  // namespace memberlist
