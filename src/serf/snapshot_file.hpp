// SnapshotFile: the file behind a node's snapshot. Whatever is appended survives the process, even
// if it is killed. Not thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "memberlist/result.hpp"
#include "os/log_file.hpp"

namespace memberlist::serf {

class SnapshotFile {
public:
    // Twice the snapshot of the largest cluster that a node accepts, with room to spare.
    static constexpr std::size_t bytes_max = std::size_t{128} * 1024 * 1024;

    // Stands for no file, as open() does for /dev/null. The functions that read or write must not
    // be called.
    SnapshotFile() = default;

    // Opens the file, or creates it, and never waits. Errors:
    // - `invalid_argument`: the file is a pipe or a device, or larger than `bytes_max`.
    // - The system's errors.
    static Result<SnapshotFile> open(const std::string& path);
    bool is_open() const { return file_.is_open(); }
    const std::string& path() const { return path_; }
    std::size_t bytes() const { return bytes_; }
    Result<std::string> read() const;

    // Appends all of `text` or nothing.
    Result<void> append(std::string_view text);
    // Keeps only the first `bytes`.
    Result<void> truncate(std::size_t bytes);
    // Replaces the whole content and waits for the disk. The file keeps its links, mode and owner.
    // If the disk is full, it also keeps its old content.
    Result<void> replace(std::string_view content);
    Result<void> sync() const;

private:
    Error system_error(const std::string& what) const;
    Result<void> replace_in_place(std::string_view content);

    std::string path_;
    os::LogFile file_;
    std::size_t bytes_ = 0;
};

}  // namespace memberlist::serf
