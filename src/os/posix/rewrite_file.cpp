#include "os/rewrite_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/xattr.h>
#endif

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <optional>
#include <random>
#include <tuple>

#include "os/descriptor.hpp"
#include "os/wipe.hpp"

namespace memberlist::os {

namespace {

namespace fs = std::filesystem;

using FileStatus = struct stat;

std::error_code last_error() { return {errno, std::generic_category()}; }

// Unlike fs::canonical(), this also follows a link to a file that does not exist yet.
fs::path behind_links(fs::path path) {
    constexpr int links_max = 40;  // as in Linux
    for (int i = 0; i < links_max; ++i) {
        std::error_code is_no_link;
        const fs::path target = fs::read_symlink(path, is_no_link);
        if (is_no_link) break;
        path = path.parent_path() / target;
    }
    return path;
}

bool write_from_start(const Descriptor& file, std::string_view text) {
    for (std::size_t done = 0; done < text.size();) {
        const ssize_t taken =
            ::pwrite(file.number(), text.data() + done, text.size() - done, static_cast<off_t>(done));
        if (taken < 0 && errno != EINTR) return false;
        if (taken > 0) done += static_cast<std::size_t>(taken);
    }
    return true;
}

// Reads up to `content.size()` bytes from the start of the file, and shortens `content` to the
// number read.
bool read_from_start(const Descriptor& file, std::string& content) {
    for (std::size_t done = 0; done < content.size();) {
        const ssize_t taken =
            ::pread(file.number(), content.data() + done, content.size() - done, static_cast<off_t>(done));
        if (taken < 0 && errno != EINTR) return false;
        if (taken == 0) content.resize(done);
        if (taken > 0) done += static_cast<std::size_t>(taken);
    }
    return true;
}

// EINVAL counts as success, because it means that the file system cannot sync.
bool sync_to_disk(const Descriptor& file) { return ::fsync(file.number()) == 0 || errno == EINVAL; }

bool cut_and_sync(const Descriptor& file, std::size_t size) {
    return ::ftruncate(file.number(), static_cast<off_t>(size)) == 0 && sync_to_disk(file);
}

// Copies the access control list of `from` to `to`. If `from` has none, removes the list that `to`
// may have inherited from its folder.
bool copy_access_list([[maybe_unused]] const char* from, [[maybe_unused]] int to) {
#ifdef __linux__
    constexpr const char* name = "system.posix_acl_access";
    std::string list(65'536, '\0');  // the largest attribute
    const ssize_t size = ::getxattr(from, name, list.data(), list.size());
    if (size > 0) return ::fsetxattr(to, name, list.data(), static_cast<std::size_t>(size), 0) == 0;
    return ::fremovexattr(to, name) == 0 || errno == ENODATA || errno == ENOTSUP;
#else
    return true;
#endif
}

bool copy_access(const fs::path& from, const FileStatus& status, const Descriptor& to) {
    return ::fchown(to.number(), status.st_uid, status.st_gid) == 0 &&
           copy_access_list(from.c_str(), to.number()) && ::fchmod(to.number(), status.st_mode & 07777) == 0;
}

// Writes a new file beside `path`, and renames it. It gets the access rights of `old`, if given.
std::error_code replace_file(const fs::path& path, std::string_view text, mode_t mode,
                             const std::optional<FileStatus>& old) {
    const fs::path folder = path.has_parent_path() ? path.parent_path() : ".";
    const fs::path next = folder / (".memberlist-" + std::to_string(std::random_device()()));
    const Descriptor file(::open(next.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode));
    if (!file.is_open()) return last_error();
    if ((old && !copy_access(path, *old, file)) || !write_from_start(file, text) || !sync_to_disk(file) ||
        ::rename(next.c_str(), path.c_str()) != 0) {
        const std::error_code error = last_error();
        ::unlink(next.c_str());
        return error;
    }
    // Sync the folder, too. Skip that if it cannot be opened, as when we may change but not list
    // it.
    const Descriptor entries(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    return !entries.is_open() || sync_to_disk(entries) ? std::error_code() : last_error();
}

// Never empties the file: a shorter text is first padded with line breaks, so that the file is
// valid at each step.
std::error_code overwrite_file(const std::string& path, std::string_view text) {
    const Descriptor file(::open(path.c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC));
    if (!file.is_open()) return last_error();
    constexpr std::size_t old_bytes_max = 1024 * 1024;
    std::string old(old_bytes_max + 1, '\0');  // some file systems report a wrong size
    if (!read_from_start(file, old)) return last_error();
    if (old.size() > old_bytes_max) return std::make_error_code(std::errc::file_too_large);
    std::string padded(std::max(text.size(), old.size()), '\n');
    text.copy(padded.data(), text.size());
    std::error_code error;
    if (!write_from_start(file, padded) || !cut_and_sync(file, text.size())) {
        error = last_error();
        std::ignore = write_from_start(file, old);
        std::ignore = cut_and_sync(file, old.size());
    }
    wipe(padded);
    wipe(old);
    return error;
}

std::error_code change_file(const std::string& path, std::string_view text, const FileStatus& old) {
    // These paths name an open descriptor, which would still lead to the old file after a rename.
    // So overwrite the file in place.
    if (path == "/dev/stdin" || path.starts_with("/dev/fd/") || path.starts_with("/proc/"))
        return overwrite_file(path, text);
    const fs::path real = behind_links(path);
    if (old.st_nlink == 1 && !replace_file(real, text, 0600, old)) return {};
    const std::error_code error = overwrite_file(path, text);
    // If the file belongs to another user but lies in our folder, we cannot write to it or keep its
    // owner. We can only replace it with a file of our own.
    if (error == std::errc::permission_denied && !replace_file(real, text, old.st_mode & 0666, {})) return {};
    return error;
}

}  // namespace

std::error_code rewrite_file(const std::string& path, std::string_view text, unsigned new_mode) {
    FileStatus old{};
    if (::stat(path.c_str(), &old) == 0) return change_file(path, text, old);
    if (errno != ENOENT) return last_error();
    return replace_file(behind_links(path), text, static_cast<mode_t>(new_mode), {});
}

}  // namespace memberlist::os
