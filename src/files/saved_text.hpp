// Decodes text files in the forms in which editors, Windows and secret stores save them. No error
// message quotes the text, which may be a secret.
#pragma once

#include <string>
#include <string_view>

#include "memberlist/result.hpp"

namespace memberlist {

// Returns the text without byte order marks, and with "\n" for each kind of line break. Converts
// UTF-16 to UTF-8 if it begins with its mark, and refuses zero bytes. Leaves no copy in memory.
// Error: `invalid_argument`, with the line.
Result<std::string> decode_text(std::string bytes);

// Like decode_text(), but also refuses what is not UTF-8, and control characters other than tabs
// and line ends. For a file without a syntax, in which nothing else would expose binary data.
Result<std::string> decode_plain_text(std::string bytes);

// Overwrites each '#' and the rest of its line with blanks. For formats that have no other '#'.
void blank_comments(std::string& text);

// Returns the only line that is not blank, trimmed. Error: `invalid_argument`.
Result<std::string> only_line(std::string_view text);

// Names the line that contains the byte at `offset`, such as "line 3".
std::string line_at(std::string_view text, std::size_t offset);

}  // namespace memberlist
