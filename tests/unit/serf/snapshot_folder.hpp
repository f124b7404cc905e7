// A temporary folder for snapshots.
#pragma once

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

namespace memberlist::serf {

class SnapshotFolder {
public:
    SnapshotFolder() { std::filesystem::create_directory(folder_); }
    ~SnapshotFolder() {
        std::error_code ignored;
        std::filesystem::remove_all(folder_, ignored);
    }
    SnapshotFolder(const SnapshotFolder&) = delete;
    SnapshotFolder& operator=(const SnapshotFolder&) = delete;

    std::string path(const std::string& name = "snapshot") const { return (folder_ / name).string(); }
    void write(const std::string& text, const std::string& name = "snapshot") const {
        std::ofstream(path(name), std::ios::binary) << text;
    }
    std::string read(const std::string& name = "snapshot") const {
        std::ostringstream text;
        text << std::ifstream(path(name), std::ios::binary).rdbuf();
        return text.str();
    }
    auto files() const { return std::distance(std::filesystem::directory_iterator(folder_), {}); }

private:
    const std::filesystem::path folder_ =
        std::filesystem::temp_directory_path() / ("serf-snapshots-" + std::to_string(::getpid()));
};

}  // namespace memberlist::serf
