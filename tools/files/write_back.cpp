#include "files/write_back.hpp"

#include <fcntl.h>
#include <openssl/crypto.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <optional>
#include <random>
#include <tuple>

#include "files/descriptor.hpp"
#include "files/os/os.hpp"
#include "files/small_file.hpp"

namespace memberlist::tools {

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

// EINVAL: the file system cannot sync.
bool sync_to_disk(const Descriptor& file) { return ::fsync(file.number()) == 0 || errno == EINVAL; }

bool cut_and_sync(const Descriptor& file, std::size_t size) {
    return ::ftruncate(file.number(), static_cast<off_t>(size)) == 0 && sync_to_disk(file);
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
    // A folder that we may change but not list cannot be opened.
    const Descriptor entries(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    return !entries.is_open() || sync_to_disk(entries) ? std::error_code() : last_error();
}

// Never empties the file: a shorter text is first padded with line breaks, so that the file is
// valid at each step.
std::error_code overwrite_file(const std::string& path, std::string_view text) {
    const Descriptor file(::open(path.c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC));
    if (!file.is_open()) return last_error();
    auto old = read_to_end(file.number(), small_file_bytes_max);
    if (!old) return old.error().code;
    std::string padded(std::max(text.size(), old->size()), '\n');
    text.copy(padded.data(), text.size());
    std::error_code error;
    if (!write_from_start(file, padded) || !cut_and_sync(file, text.size())) {
        error = last_error();
        std::ignore = write_from_start(file, *old);
        std::ignore = cut_and_sync(file, old->size());
    }
    OPENSSL_cleanse(padded.data(), padded.size());
    OPENSSL_cleanse(old->data(), old->size());
    return error;
}

std::error_code change_file(const std::string& path, std::string_view text, const FileStatus& old) {
    // After a rename, the path of a descriptor would still lead to the old file.
    if (path == "/dev/stdin" || path.starts_with("/dev/fd/") || path.starts_with("/proc/"))
        return overwrite_file(path, text);
    const fs::path real = behind_links(path);
    if (old.st_nlink == 1 && !replace_file(real, text, 0600, old)) return {};
    const std::error_code error = overwrite_file(path, text);
    // Another user's file in our folder: it can only be replaced by one of our own.
    if (error == std::errc::permission_denied && !replace_file(real, text, old.st_mode & 0666, {})) return {};
    return error;
}

}  // namespace

Result<void> write_back(const std::string& path, std::string_view text, mode_t new_mode) {
    FileStatus old{};
    std::error_code error;
    if (::stat(path.c_str(), &old) != 0) {
        error = last_error();
        if (error == std::errc::no_such_file_or_directory)
            error = replace_file(behind_links(path), text, new_mode, {});
    } else if (S_ISREG(old.st_mode)) {
        error = change_file(path, text, old);
    } else {
        return Error{Errc::invalid_argument, "cannot write " + path + ": it is not a regular file"};
    }
    if (error) return Error{error, "cannot write " + path + ": " + error.message()};
    return {};
}

}  // namespace memberlist::tools
