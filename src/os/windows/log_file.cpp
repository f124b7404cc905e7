#include "os/log_file.hpp"

// clang-format off
#include <winsock2.h>
#include <windows.h>
#include <fcntl.h>
#include <io.h>
#include <sys/stat.h>
// clang-format on

#include <algorithm>
#include <cerrno>

namespace memberlist::os {

namespace {

unsigned piece_of(std::size_t bytes) { return static_cast<unsigned>(std::min<std::size_t>(bytes, 1U << 30)); }

bool write_from(int descriptor, int place, std::string_view text) {
    if (::_lseeki64(descriptor, 0, place) < 0) return false;
    while (!text.empty()) {
        const int written = ::_write(descriptor, text.data(), piece_of(text.size()));
        if (written <= 0) return false;
        text.remove_prefix(static_cast<std::size_t>(written));
    }
    return true;
}

HANDLE handle_of(int descriptor) { return reinterpret_cast<HANDLE>(::_get_osfhandle(descriptor)); }

}  // namespace

LogFile::File LogFile::open_file(const std::filesystem::path& path, int flags, int mode) {
    const int descriptor =
        ::_wopen(path.c_str(), flags | _O_RDWR | _O_CREAT | _O_BINARY | _O_NOINHERIT, mode);
    if (descriptor < 0) return nullptr;
    File file(::_fdopen(descriptor, "r+b"));
    if (file == nullptr) ::_close(descriptor);
    return file;
}

bool LogFile::open(const std::string& path) {
    const int size = ::MultiByteToWideChar(CP_UTF8, MB_ERR_INVALID_CHARS, path.c_str(), -1, nullptr, 0);
    std::wstring wide(static_cast<std::size_t>(size), L'\0');
    errno = EILSEQ;
    if (size == 0 || ::MultiByteToWideChar(CP_UTF8, 0, path.c_str(), -1, wide.data(), size) == 0)
        return false;
    wide.pop_back();
    file_ = open_file(wide, 0, _S_IREAD | _S_IWRITE);
    return is_open();
}

int LogFile::descriptor() const { return ::_fileno(file_.get()); }

// The only character devices that a user may name by mistake are the console and NUL, so one that
// is not a console counts as NUL.
std::optional<LogFile::Status> LogFile::status() const {
    const HANDLE handle = handle_of(descriptor());
    const DWORD type = ::GetFileType(handle);
    DWORD mode = 0;
    if (type == FILE_TYPE_PIPE) return Status{Kind::pipe, 0};
    if (type == FILE_TYPE_CHAR)
        return Status{::GetConsoleMode(handle, &mode) != 0 ? Kind::device : Kind::null_device, 0};
    const auto bytes = ::_filelengthi64(descriptor());
    if (bytes < 0) return std::nullopt;
    return Status{Kind::regular, static_cast<std::uint64_t>(bytes)};
}

std::ptrdiff_t LogFile::read_at(std::size_t offset, std::span<char> room) const {
    if (::_lseeki64(descriptor(), static_cast<std::int64_t>(offset), SEEK_SET) < 0) return -1;
    return ::_read(descriptor(), room.data(), piece_of(room.size()));
}

bool LogFile::append(std::string_view text) { return write_from(descriptor(), SEEK_END, text); }
bool LogFile::overwrite(std::string_view text) { return write_from(descriptor(), SEEK_SET, text); }

bool LogFile::truncate(std::size_t bytes) {
    errno = ::_chsize_s(descriptor(), static_cast<std::int64_t>(bytes));
    return errno == 0;
}

bool LogFile::sync() const { return ::_commit(descriptor()) == 0; }

// Always fails: Windows renames no file that is open, and a file that we close may not open again.
// So the caller overwrites the file in place.
bool LogFile::replace(std::string_view, const char*) { return false; }

}  // namespace memberlist::os
