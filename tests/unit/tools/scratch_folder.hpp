// A folder for the files of one test, removed at its end.
#pragma once

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string>

#include "support/catch.hpp"

namespace memberlist::test {

class ScratchFolder {
public:
    ScratchFolder() : folder_((std::filesystem::temp_directory_path() / "scratch.XXXXXX").string()) {
        REQUIRE(::mkdtemp(folder_.data()) != nullptr);
    }
    ~ScratchFolder() {
        std::error_code ignored;
        std::filesystem::remove_all(folder_, ignored);
    }
    ScratchFolder(const ScratchFolder&) = delete;
    ScratchFolder& operator=(const ScratchFolder&) = delete;

    std::string path(const std::string& name = "file") const { return folder_ + "/" + name; }

    // Returns the path.
    std::string write(const std::string& content, const std::string& name = "file") const {
        std::ofstream(path(name), std::ios::binary) << content;
        return path(name);
    }

    std::string read(const std::string& name = "file") const {
        std::ostringstream content;
        content << std::ifstream(path(name), std::ios::binary).rdbuf();
        return content.str();
    }

    std::ptrdiff_t entries() const { return std::distance(std::filesystem::directory_iterator(folder_), {}); }

private:
    std::string folder_;
};

}  // namespace memberlist::test
