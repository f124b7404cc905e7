// Decodes text files in the forms in which editors, Windows and secret stores save them. No error
// message quotes the text, which may be a secret.
#pragma once

#include <string>
#include <string_view>

#include "memberlist/result.hpp"

namespace memberlist {

// Returns the text without byte order marks, and with "\n" for each kind of line break. Converts
// UTF-16 and UTF-32 to UTF-8. Leaves no copy in memory. Error: `invalid_argument`, with the line.
Result<std::string> decode_text(std::string bytes);

// Whether `bytes` look like text. This is for files that may hold either text or raw bytes.
bool is_text(std::string_view bytes);

// Overwrites each '#' and the rest of its line with blanks. For formats that have no other '#'.
void blank_comments(std::string& text);

// Returns `text` without white space at either end, including the invisible kinds that are copied
// from web pages.
std::string_view trimmed(std::string_view text);

// Returns the only line that is not blank, trimmed. Error: `invalid_argument`.
Result<std::string> only_line(std::string_view text);

// Names the line that contains the byte at `offset`, such as "line 3".
std::string line_at(std::string_view text, std::size_t offset);

}  // namespace memberlist
