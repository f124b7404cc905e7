#include "debug/capture_input.hpp"

#include <algorithm>
#include <cerrno>

namespace memberlist::tools {

int peek_byte(std::FILE* stream) { return std::ungetc(std::getc(stream), stream); }

CaptureInput::~CaptureInput() {
    if (packed_) inflateEnd(&zlib_);
}

// An uncompressed capture bypasses zlib, which would hold back the packets of a live pipe.
Result<StdioStream> CaptureInput::open(const std::string& path) {
    constexpr int first_byte_of_gzip = 0x1f;  // no capture format begins with this byte
    constexpr int with_gzip_header = 16;
    const auto failed = [] { return Error(Errc::invalid_argument, std::generic_category().message(errno)); };
    const int descriptor = path == "-" ? ::dup(STDIN_FILENO) : os::open_to_read(path, true);
    StdioStream file(descriptor < 0 ? nullptr : ::fdopen(descriptor, "rb"));
    if (!file) return failed();
    const int first = peek_byte(file.get());
    if (std::ferror(file.get()) != 0) return failed();
    if (first != first_byte_of_gzip) return file;

    if (inflateInit2(&zlib_, MAX_WBITS + with_gzip_header) != Z_OK)
        return Error(Errc::invalid_argument, "zlib cannot start");
    packed_ = std::move(file);
    StdioStream unpacked(stream_of(*this));
    if (!unpacked && errno == ENOSYS)
        return Error(Errc::invalid_argument, "it is packed with gzip; unpack it first");
    if (!unpacked) return failed();
    return unpacked;
}

// If the gzip data is damaged, returns all bytes before the damage first, and fails only in the
// next call.
ssize_t CaptureInput::read(char* out, std::size_t size) {
    const auto room = static_cast<uInt>(std::min(size, block_.size()));
    zlib_.next_out = reinterpret_cast<Bytef*>(out);
    zlib_.avail_out = room;
    while (zlib_.avail_out == room && failure_.empty()) {
        if (zlib_.avail_in == 0) {
            zlib_.next_in = block_.data();
            zlib_.avail_in = static_cast<uInt>(std::fread(block_.data(), 1, block_.size(), packed_.get()));
            if (zlib_.avail_in == 0 && is_at_boundary_) return 0;
        }
        const int result = inflate(&zlib_, Z_NO_FLUSH);
        is_at_boundary_ = result == Z_STREAM_END && inflateReset(&zlib_) == Z_OK;
        if (result == Z_BUF_ERROR) {
            failure_ = "truncated gzip file";
        } else if (result != Z_OK && !is_at_boundary_) {
            failure_ =
                std::string("damaged gzip file: ") + (zlib_.msg != nullptr ? zlib_.msg : zError(result));
        }
    }
    if (zlib_.avail_out < room) return static_cast<ssize_t>(room - zlib_.avail_out);
    errno = EIO;
    return -1;
}

}  // namespace memberlist::tools
