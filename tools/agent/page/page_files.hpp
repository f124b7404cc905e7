// The files of the status page, as part of the program. CMake embeds them when it builds.
#pragma once

#include <span>
#include <string_view>

namespace memberlist::agent {

struct PageFile {
    std::string_view path;     ///< The path in the URL, such as "/" or "/style.css".
    std::string_view type;     ///< For the header Content-Type.
    std::string_view content;  ///< UTF-8.
};

std::span<const PageFile> page_files();

}  // namespace memberlist::agent
