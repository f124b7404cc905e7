// CaptureInput: opens a capture file as a stdio stream, and decompresses it if it is gzipped.
#pragma once

#include <zlib.h>

#include <array>
#include <cstdio>
#include <memory>
#include <string>

#include "io/os/os.hpp"
#include "memberlist/result.hpp"

namespace memberlist::tools {

struct CloseStream {
    void operator()(std::FILE* stream) const { static_cast<void>(std::fclose(stream)); }
};
using StdioStream = std::unique_ptr<std::FILE, CloseStream>;

class CaptureInput final : private StreamSource {
public:
    CaptureInput() = default;
    ~CaptureInput() override;
    CaptureInput(const CaptureInput&) = delete;
    CaptureInput& operator=(const CaptureInput&) = delete;

    // Opens the capture; call it once. The path "-" is standard input. The returned stream must be
    // closed before this object is destroyed.
    Result<StdioStream> open(const std::string& path);

    // Why decompression has failed, or empty. The stdio stream itself can report only an I/O error,
    // without the reason.
    const std::string& failure() const { return failure_; }

private:
    ssize_t read(char* out, std::size_t size) override;

    StdioStream packed_;
    z_stream zlib_{};
    std::array<Bytef, 16'384> block_{};
    // True at the end of a gzip member. A file may consist of several members, or end here.
    bool is_at_boundary_ = false;
    std::string failure_;
};

// Returns the next byte without taking it, or EOF.
int peek_byte(std::FILE* stream);

}  // namespace memberlist::tools
