// What the programs need of the system beyond src/os. Descriptors are those of open() and read().
#pragma once

#include <unistd.h>

#include <cstdint>
#include <cstdio>
#include <string>
#include "os/input_files.hpp"

namespace memberlist::tools {

// Bytes pass the standard streams unchanged, and a reader that is gone causes an error, not a
// signal.
void prepare_standard_streams();

// Opens /dev/null for each of the three standard streams that is closed. Otherwise the next socket
// or file takes its number, and output goes there. Call it before anything is opened.
void open_missing_streams();

// As fsync(), but true for pipes and devices, too.
bool sync_descriptor(int descriptor);

// What a stream reads from: like read().
struct StreamSource {
    virtual ~StreamSource() = default;
    virtual ssize_t read(char* out, std::size_t size) = 0;
};
// `source` outlives the stream. Null after a failure, and always on Windows.
std::FILE* stream_of(StreamSource& source);

// Lets a library read on where we have stopped. A DLL sees only the handle behind the stream, so on
// Windows this fails for a pipe.
bool hand_to_library(std::FILE* stream);

}  // namespace memberlist::tools
