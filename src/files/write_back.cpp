#include "files/write_back.hpp"

#include <filesystem>

#include "os/rewrite_file.hpp"

namespace memberlist {

Result<void> write_back(const std::string& path, std::string_view text, unsigned new_mode) {
    std::error_code unknown;  // ignored: rewrite_file() below reports what is wrong
    const auto status = std::filesystem::status(path, unknown);
    if (exists(status) && !is_regular_file(status))
        return Error{Errc::invalid_argument, "cannot write " + path + ": it is not a regular file"};
    if (const std::error_code error = os::rewrite_file(path, text, new_mode))
        return Error{error, "cannot write " + path + ": " + error.message()};
    return {};
}

}  // namespace memberlist
