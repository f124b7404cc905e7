#include "serf/snapshot_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <tuple>
#include <utility>

namespace memberlist::serf {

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

bool is_null_device(const FileStatus& status) {
    FileStatus null{};
    return S_ISCHR(status.st_mode) && ::stat("/dev/null", &null) == 0 && status.st_rdev == null.st_rdev;
}

// Not every file system can. The old file is valid, too, if a power failure brings it back.
void try_to_sync_folder(const std::filesystem::path& folder) {
    const int descriptor = ::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (descriptor < 0) return;
    std::ignore = ::fsync(descriptor);
    ::close(descriptor);
}

}  // namespace

Result<SnapshotFile> SnapshotFile::open(const std::string& path) {
    SnapshotFile snapshot;
    snapshot.path_ = path;
    snapshot.file_ = open_file(path, O_NONBLOCK | O_NOCTTY, 0666);
    FileStatus status{};
    if (!snapshot.is_open() || ::fstat(snapshot.descriptor(), &status) != 0)
        return snapshot.system_error("open");
    if (is_null_device(status)) return SnapshotFile();
    const auto refusal = [&](const std::string& reason) {
        return Error{Errc::invalid_argument, "the snapshot '" + path + "' " + reason};
    };
    if (!S_ISREG(status.st_mode))
        return refusal(std::string(S_ISFIFO(status.st_mode) ? "is a pipe" : "is a device") +
                       ", must be a regular file");
    if (std::cmp_greater(status.st_size, bytes_max))
        return refusal("is too large: it has " + std::to_string(status.st_size) +
                       " bytes, must have at most " + std::to_string(bytes_max));
    snapshot.bytes_ = static_cast<std::size_t>(status.st_size);
    std::error_code unknown;
    snapshot.real_path_ = std::filesystem::canonical(path, unknown);
    return snapshot;
}

// The commands that an agent runs do not inherit it.
SnapshotFile::File SnapshotFile::open_file(const std::string& path, int flags, unsigned mode) {
    const int descriptor = ::open(path.c_str(), flags | O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, mode);
    if (descriptor < 0) return nullptr;
    File file(::fdopen(descriptor, "a+"));
    if (file == nullptr) ::close(descriptor);
    return file;
}

int SnapshotFile::descriptor() const { return ::fileno(file_.get()); }

Error SnapshotFile::system_error(const std::string& what) const {
    const std::error_code code(errno, std::generic_category());
    return {code, "cannot " + what + " the snapshot '" + path_ + "': " + code.message()};
}

Result<std::string> SnapshotFile::read() const {
    std::string content(bytes_, '\0');
    for (std::size_t done = 0; done < content.size();) {
        const ssize_t bytes =
            ::pread(descriptor(), content.data() + done, content.size() - done, static_cast<off_t>(done));
        if (bytes < 0 && errno != EINTR) return system_error("read");
        if (bytes == 0) content.resize(done);
        if (bytes > 0) done += static_cast<std::size_t>(bytes);
    }
    return content;
}

Result<void> SnapshotFile::append(std::string_view text) {
    // Somebody may have emptied the file to make room.
    if (const off_t end = ::lseek(descriptor(), 0, SEEK_END); end >= 0)
        bytes_ = static_cast<std::size_t>(end);
    if (!write_whole(descriptor(), text)) {
        Error error = system_error("write");
        std::ignore = truncate(bytes_);  // half a line would swallow the next one
        return error;
    }
    bytes_ += text.size();
    return {};
}

Result<void> SnapshotFile::truncate(std::size_t bytes) {
    if (::ftruncate(descriptor(), static_cast<off_t>(bytes)) != 0) return system_error("shorten");
    bytes_ = bytes;
    return {};
}

Result<void> SnapshotFile::sync() const {
    if (::fsync(descriptor()) != 0) return system_error("write");
    return {};
}

Result<void> SnapshotFile::replace(std::string_view content) {
    if (replace_by_renaming(content)) return {};
    return replace_in_place(content);
}

// Fails for a file that is mounted or has a second name, in a folder that we cannot write, and
// without room for both files.
bool SnapshotFile::replace_by_renaming(std::string_view content) {
    FileStatus old{};
    if (real_path_.empty() || ::fstat(descriptor(), &old) != 0 || old.st_nlink > 1) return false;
    const std::string temporary = real_path_ + ".compact";  // as in Go
    ::unlink(temporary.c_str());
    File file = open_file(temporary, O_EXCL, 0600);
    if (file == nullptr) return false;
    const int fresh = ::fileno(file.get());
    if (::fchown(fresh, old.st_uid, old.st_gid) != 0 || ::fchmod(fresh, old.st_mode & 07777) != 0 ||
        !write_whole(fresh, content) || ::fsync(fresh) != 0 ||
        std::rename(temporary.c_str(), real_path_.c_str()) != 0) {
        ::unlink(temporary.c_str());
        return false;
    }
    file_ = std::move(file);
    bytes_ = content.size();
    try_to_sync_folder(std::filesystem::path(real_path_).parent_path());
    return true;
}

// Takes all the room that it needs before it overwrites anything. If the process ends before the
// file is shortened, the last old lines follow the new ones, and lead to the same state.
Result<void> SnapshotFile::replace_in_place(std::string_view content) {
    if (content.size() > bytes_) {
        if (auto grown = append(std::string(content.size() - bytes_, '\n')); !grown) return grown;
    }
    const bool is_written = ::fcntl(descriptor(), F_SETFL, 0) == 0 &&
                            ::lseek(descriptor(), 0, SEEK_SET) == 0 && write_whole(descriptor(), content);
    if (::fcntl(descriptor(), F_SETFL, O_APPEND) != 0 || !is_written) return system_error("write");
    auto done = sync();
    if (done) done = truncate(content.size());
    return done ? sync() : done;
}

}  // namespace memberlist::serf
