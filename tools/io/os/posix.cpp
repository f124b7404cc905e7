#include <fcntl.h>

#include <cerrno>
#include <csignal>
#include <tuple>

#include "io/os/os.hpp"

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

}  // namespace memberlist::tools
