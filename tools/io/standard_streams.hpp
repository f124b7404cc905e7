// Unbuffered lines on standard output and standard error, with detection of lost output.
#pragma once

#include <string>
#include <string_view>
#include <system_error>

#include "io/os/os.hpp"

namespace memberlist::tools {

// Writes all of `text`, waiting while the descriptor is full. Returns the error, if any. Does not
// use stdio: a stalled write would hold its lock, for which exit() waits.
std::error_code write_all(int descriptor, std::string_view text);

// Like write_all(), and removes from `text` what was written.
std::error_code write_from(int descriptor, std::string_view& text);

// Prints a line to standard output, or drops it if standard output was lost.
void print_line(const std::string& line);

// Returns the error that made standard output unusable, if any. Only the printing thread may call
// it.
std::error_code output_error();

// Returns `program`, a colon and the message as one printable line with its line break.
std::string complaint(const std::string& program, const std::string& message);

// Prints complaint() on standard error. Drops the line if standard error stays full for half a
// second.
void complain(const std::string& program, const std::string& message);

}  // namespace memberlist::tools
