// What the programs need of the system beyond src/os. Descriptors are those of open() and read().
#pragma once

#include <unistd.h>

#include <cstdint>
#include <cstdio>
#include <string>
#include "os/input_files.hpp"

namespace memberlist::tools {

// Sets up the standard streams, so that bytes pass them unchanged, and a reader that is gone causes
// an error instead of a signal.
void prepare_standard_streams();

// Opens /dev/null for each of the three standard streams that is closed. Otherwise the next socket
// or file takes its number, and output goes there. Call it before anything is opened.
void open_missing_streams();

// Like fsync(), but also returns true for pipes and devices, which cannot be synced.
bool sync_descriptor(int descriptor);

// The source of a custom FILE stream. Its read() behaves like the system's read().
struct StreamSource {
    virtual ~StreamSource() = default;
    virtual ssize_t read(char* out, std::size_t size) = 0;
};
// Returns a FILE stream that reads from `source`, which must outlive it. Returns null after a
// failure, and always on Windows.
std::FILE* stream_of(StreamSource& source);

// Prepares `stream` so that another library can go on reading where we have stopped. A DLL sees
// only the handle behind the stream, and not its buffer, so on Windows this fails for a pipe.
bool hand_to_library(std::FILE* stream);

}  // namespace memberlist::tools
