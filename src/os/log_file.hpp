// LogFile: a file that is read, appended to, and now and then replaced. Child processes do not
// inherit it. Where a function fails, errno says why. Not thread-safe.
#pragma once

#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace memberlist::os {

class LogFile {
public:
    enum class Kind : std::uint8_t { regular, null_device, pipe, device };
    struct Status {
        Kind kind = Kind::regular;
        std::uint64_t bytes = 0;
    };

    // Opens the file, or creates it, and never waits. `path` is UTF-8 on Windows.
    bool open(const std::string& path);
    bool is_open() const { return file_ != nullptr; }
    std::optional<Status> status() const;

    // Returns the number of bytes read, or -1.
    std::ptrdiff_t read_at(std::size_t offset, std::span<char> room) const;
    // May leave a part of the text behind if it fails.
    bool append(std::string_view text);
    // Writes `text` at the start of the file, and keeps the bytes beyond its end.
    bool overwrite(std::string_view text);
    bool truncate(std::size_t bytes);
    bool sync() const;
    // Replaces the content atomically: writes a file beside this one whose name ends in `suffix`,
    // waits for the disk, and renames it. Symbolic links, mode and owner are kept. A failure
    // changes nothing. It fails if the file is a mount point or has a second hard link, if we
    // cannot write to its folder, or if the disk has no room for both files.
    bool replace(std::string_view content, const char* suffix);

private:
    struct Close {
        void operator()(std::FILE* file) const { std::fclose(file); }
    };
    // Used only to own the descriptor. Nothing is read or written through stdio.
    using File = std::unique_ptr<std::FILE, Close>;

    static File open_file(const std::filesystem::path& path, int flags, int mode);
    int descriptor() const;

    std::filesystem::path real_path_;  // absolute and without links; empty if unknown
    File file_;
};

}  // namespace memberlist::os
