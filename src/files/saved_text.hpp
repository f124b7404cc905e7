// Text as editors, Windows and secret stores save it. No error repeats the text.
#pragma once

#include <string>
#include <string_view>

#include "memberlist/result.hpp"

namespace memberlist {

// Returns the text without byte order marks, and with "\n" for each kind of line break. Converts
// UTF-16 and UTF-32 to UTF-8. Leaves no copy in memory. Error: `invalid_argument`, with the line.
Result<std::string> decode_text(std::string bytes);

// For files that may also hold arbitrary bytes: whether these look like text.
bool is_text(std::string_view bytes);

// Overwrites each '#' and the rest of its line with blanks. For formats that have no other '#'.
void blank_comments(std::string& text);

// Without white space at either end, including the invisible kinds that web pages contain.
std::string_view trimmed(std::string_view text);

// Returns the only line that is not blank, trimmed. Error: `invalid_argument`.
Result<std::string> only_line(std::string_view text);

// "line 3", for the byte at `offset`.
std::string line_at(std::string_view text, std::size_t offset);

}  // namespace memberlist
