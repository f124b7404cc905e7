#include "os/log_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <tuple>

namespace memberlist::os {

namespace {

using FileStatus = struct stat;

bool write_whole(int descriptor, std::string_view text) {
    while (!text.empty()) {
        const ssize_t written = ::write(descriptor, text.data(), text.size());
        if (written < 0 && errno != EINTR) return false;
        if (written > 0) text.remove_prefix(static_cast<std::size_t>(written));
    }
    return true;
}

LogFile::Kind kind_of(const FileStatus& status) {
    if (S_ISREG(status.st_mode)) return LogFile::Kind::regular;
    if (S_ISFIFO(status.st_mode)) return LogFile::Kind::pipe;
    FileStatus null{};
    const bool is_null =
        S_ISCHR(status.st_mode) && ::stat("/dev/null", &null) == 0 && status.st_rdev == null.st_rdev;
    return is_null ? LogFile::Kind::null_device : LogFile::Kind::device;
}

// Ignores failures, because not every file system can sync a folder. If a power failure then undoes
// the rename, the old file is still valid.
void try_to_sync_folder(const std::filesystem::path& folder) {
    const int descriptor = ::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (descriptor < 0) return;
    std::ignore = ::fsync(descriptor);
    ::close(descriptor);
}

}  // namespace

LogFile::File LogFile::open_file(const std::filesystem::path& path, int flags, int mode) {
    const int descriptor = ::open(path.c_str(), flags | O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, mode);
    if (descriptor < 0) return nullptr;
    File file(::fdopen(descriptor, "a+"));
    if (file == nullptr) ::close(descriptor);
    return file;
}

bool LogFile::open(const std::string& path) {
    file_ = open_file(path, O_NONBLOCK | O_NOCTTY, 0666);
    std::error_code unknown;
    if (is_open()) real_path_ = std::filesystem::canonical(path, unknown);
    return is_open();
}

int LogFile::descriptor() const { return fileno(file_.get()); }

std::optional<LogFile::Status> LogFile::status() const {
    FileStatus status{};
    if (::fstat(descriptor(), &status) != 0) return std::nullopt;
    return Status{kind_of(status), static_cast<std::uint64_t>(status.st_size)};
}

std::ptrdiff_t LogFile::read_at(std::size_t offset, std::span<char> room) const {
    return ::pread(descriptor(), room.data(), room.size(), static_cast<off_t>(offset));
}

bool LogFile::append(std::string_view text) { return write_whole(descriptor(), text); }

bool LogFile::overwrite(std::string_view text) {
    const bool is_written = ::fcntl(descriptor(), F_SETFL, 0) == 0 &&
                            ::lseek(descriptor(), 0, SEEK_SET) == 0 && write_whole(descriptor(), text);
    return ::fcntl(descriptor(), F_SETFL, O_APPEND) == 0 && is_written;
}

bool LogFile::truncate(std::size_t bytes) {
    return ::ftruncate(descriptor(), static_cast<off_t>(bytes)) == 0;
}

bool LogFile::sync() const { return ::fsync(descriptor()) == 0; }

bool LogFile::replace(std::string_view content, const char* suffix) {
    FileStatus old{};
    if (real_path_.empty() || ::fstat(descriptor(), &old) != 0 || old.st_nlink > 1) return false;
    const std::string temporary = real_path_.native() + suffix;
    ::unlink(temporary.c_str());
    File file = open_file(temporary, O_EXCL, 0600);
    if (file == nullptr) return false;
    const int fresh = fileno(file.get());
    if (::fchown(fresh, old.st_uid, old.st_gid) != 0 || ::fchmod(fresh, old.st_mode & 07777) != 0 ||
        !write_whole(fresh, content) || ::fsync(fresh) != 0 ||
        std::rename(temporary.c_str(), real_path_.c_str()) != 0) {
        ::unlink(temporary.c_str());
        return false;
    }
    file_ = std::move(file);
    try_to_sync_folder(real_path_.parent_path());
    return true;
}

}  // namespace memberlist::os
