#include <fcntl.h>
#ifdef __linux__
#include <sys/xattr.h>
#endif

#include <cerrno>
#include <csignal>
#include <tuple>

#include "files/os/os.hpp"

namespace memberlist::tools {

void prepare_standard_streams() { std::signal(SIGPIPE, SIG_IGN); }

void open_missing_streams() {
    for (const int descriptor : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
        // The new descriptor gets the lowest free number, which is this one.
        const bool is_closed = ::fcntl(descriptor, F_GETFD) < 0 && errno == EBADF;
        if (is_closed) std::ignore = ::open("/dev/null", O_RDWR);
    }
}

bool sync_descriptor(int descriptor) { return ::fsync(descriptor) == 0 || errno == EINVAL || errno == EROFS; }

std::FILE* stream_of(StreamSource& source) {
#ifdef __linux__
    cookie_io_functions_t functions{};
    functions.read = [](void* self, char* out, std::size_t size) {
        return static_cast<StreamSource*>(self)->read(out, size);
    };
    return ::fopencookie(&source, "r", functions);
#else
    const auto read = [](void* self, char* out, int size) {
        return static_cast<int>(static_cast<StreamSource*>(self)->read(out, static_cast<std::size_t>(size)));
    };
    return ::funopen(&source, read, nullptr, nullptr, nullptr);
#endif
}

bool hand_to_library(std::FILE*) { return true; }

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

}  // namespace memberlist::tools
