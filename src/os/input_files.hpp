// Reading files and pipes. Descriptors are those of open() and read(), and failures set errno.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace memberlist::os {

// Opens a file for reading bytes; child processes do not inherit it. Without `waits`, neither this
// nor reading waits for the writer of a pipe. Negative after a failure.
int open_to_read(const std::string& path, bool waits);
void close_descriptor(int descriptor);
std::ptrdiff_t read_descriptor(int descriptor, char* out, unsigned size);

enum class FileKind : std::uint8_t { unknown, regular, pipe, other };
FileKind file_kind(int descriptor);

// await_descriptor() waits until a descriptor has input, or room for writing. It returns false if
// the time runs out; a negative time means no limit. On Windows, it cannot wait and returns true.
enum class Awaited : std::uint8_t { input, room };
bool await_descriptor(int descriptor, Awaited what, int milliseconds);

}  // namespace memberlist::os
