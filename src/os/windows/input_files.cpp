#include "os/input_files.hpp"

#include <fcntl.h>
#include <io.h>
#include <sys/stat.h>

namespace memberlist::os {

int open_to_read(const std::string& path, bool /*waits*/) {
    return ::_open(path.c_str(), _O_RDONLY | _O_BINARY | _O_NOINHERIT);
}

bool await_descriptor(int, Awaited, int) { return true; }

void close_descriptor(int descriptor) { ::_close(descriptor); }

std::ptrdiff_t read_descriptor(int descriptor, char* out, unsigned size) {
    return ::_read(descriptor, out, size);
}

FileKind file_kind(int descriptor) {
    struct _stat64 status {};
    if (::_fstat64(descriptor, &status) != 0) return FileKind::unknown;
    if ((status.st_mode & _S_IFMT) == _S_IFIFO) return FileKind::pipe;
    return (status.st_mode & _S_IFMT) == _S_IFREG ? FileKind::regular : FileKind::other;
}

}  // namespace memberlist::os
