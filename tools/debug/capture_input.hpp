// CaptureInput: the bytes of a capture, unpacked if gzip has packed them.
#pragma once

#include <zlib.h>

#include <array>
#include <cstdio>
#include <memory>
#include <string>

#include "files/os/os.hpp"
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

    // Call it once. "-" is standard input. The stream must be closed before this object ends.
    Result<StdioStream> open(const std::string& path);

    // Why unpacking has failed, or empty. The stream can only report that it has.
    const std::string& failure() const { return failure_; }

private:
    ssize_t read(char* out, std::size_t size) override;

    StdioStream packed_;
    z_stream zlib_{};
    std::array<Bytef, 16'384> block_{};
    bool is_at_boundary_ = false;  // a file may consist of several gzip members
    std::string failure_;
};

// Returns the next byte without taking it, or EOF.
int peek_byte(std::FILE* stream);

}  // namespace memberlist::tools
