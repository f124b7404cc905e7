// A temporary folder for snapshots, and a disk that is full.
#pragma once

#include <sys/resource.h>
#include <unistd.h>

#include <csignal>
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

// Files cannot grow beyond `bytes` while it exists. That includes the test's output, so check
// nothing meanwhile.
class FullDisk {
public:
    explicit FullDisk(rlim_t bytes) : handler_(std::signal(SIGXFSZ, SIG_IGN)) {
        ::getrlimit(RLIMIT_FSIZE, &usual_);
        const rlimit small{.rlim_cur = bytes, .rlim_max = usual_.rlim_max};
        ::setrlimit(RLIMIT_FSIZE, &small);
    }
    ~FullDisk() {
        ::setrlimit(RLIMIT_FSIZE, &usual_);
        std::signal(SIGXFSZ, handler_);
    }
    FullDisk(const FullDisk&) = delete;
    FullDisk& operator=(const FullDisk&) = delete;

private:
    void (*handler_)(int);
    rlimit usual_{};
};

}  // namespace memberlist::serf
