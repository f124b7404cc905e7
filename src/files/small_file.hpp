// Reads files named by options: regular files, and pipes such as <(vault ...).
//
// No copy of the content stays in memory, and no error repeats it: it may be a secret.
#pragma once

#include <string>

#include "memberlist/result.hpp"

namespace memberlist {

inline constexpr std::size_t small_file_bytes_max = 1024 * 1024;

// Whether read_file() accepts a pipe, such as a FIFO or <(command), in place of a regular file. A
// pipe gives its content only once, so callers that read a file repeatedly refuse pipes.
enum class Pipes { read, refuse };

// Returns the bytes of the file, or an error if there are more than `limit`. Waits two seconds for
// a program to open a pipe, and then a minute for each of its writes. An empty pipe is an error.
Result<std::string> read_file(const std::string& path, std::size_t limit = small_file_bytes_max,
                              Pipes pipes = Pipes::read);

// Returns the text of a small file, as decode_text() makes it.
Result<std::string> read_text_file(const std::string& path, Pipes pipes = Pipes::read);

// Whether the file certainly does not exist. After any other error, this returns false, so that the
// caller tries to read the file and reports that error.
bool is_missing_file(const std::string& path);

// Reads until the end of the input. Errors: `limit_exceeded`, and those of the system.
Result<std::string> read_to_end(int descriptor, std::size_t limit);

}  // namespace memberlist
