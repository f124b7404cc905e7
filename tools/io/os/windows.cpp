#include <fcntl.h>
#include <io.h>
#include <sys/stat.h>

#include <cerrno>

#include "io/os/os.hpp"

namespace memberlist::tools {

void prepare_standard_streams() {
    for (const int descriptor : {STDIN_FILENO, STDOUT_FILENO}) ::_setmode(descriptor, _O_BINARY);
}

// Nothing to do: on Windows, a socket cannot take the descriptor number of a standard stream.
void open_missing_streams() {}

bool sync_descriptor(int descriptor) { return ::_commit(descriptor) == 0 || errno == EBADF; }

std::FILE* stream_of(StreamSource&) {
    errno = ENOSYS;
    return nullptr;
}

bool hand_to_library(std::FILE* stream) {
    const auto place = ::_ftelli64(stream);
    struct _stat64 status {};
    return ::_fstat64(::_fileno(stream), &status) == 0 && (status.st_mode & _S_IFMT) == _S_IFREG &&
           place >= 0 && ::_lseeki64(::_fileno(stream), place, SEEK_SET) == place;
}

}  // namespace memberlist::tools
