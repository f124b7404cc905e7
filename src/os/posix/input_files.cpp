#include "os/input_files.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

namespace memberlist::os {

int open_to_read(const std::string& path, bool waits) {
    return ::open(path.c_str(), O_RDONLY | O_NOCTTY | O_CLOEXEC | (waits ? 0 : O_NONBLOCK));
}

bool await_descriptor(int descriptor, Awaited what, int milliseconds) {
    const auto events = static_cast<short>(what == Awaited::input ? POLLIN : POLLOUT);
    pollfd awaited{.fd = descriptor, .events = events, .revents = 0};
    int ready = 0;
    while ((ready = ::poll(&awaited, 1, milliseconds)) < 0 && errno == EINTR) {
    }
    return ready > 0;
}

void close_descriptor(int descriptor) { ::close(descriptor); }

std::ptrdiff_t read_descriptor(int descriptor, char* out, unsigned size) {
    return ::read(descriptor, out, size);
}

FileKind file_kind(int descriptor) {
    struct stat status {};
    if (::fstat(descriptor, &status) != 0) return FileKind::unknown;
    if (S_ISFIFO(status.st_mode)) return FileKind::pipe;
    return S_ISREG(status.st_mode) ? FileKind::regular : FileKind::other;
}

}  // namespace memberlist::os
