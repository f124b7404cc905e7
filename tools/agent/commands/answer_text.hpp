// Formats the agent's JSON answers as text for people.
#pragma once

#include <string>
#include <vector>

#include "agent/commands/commands.hpp"

namespace memberlist::agent {

// Returns lines without line breaks. A list of objects becomes a table whose headings are the names
// of their fields; every other field becomes "name: value". Text is escaped for a terminal, and a
// missing value is "-". Bytes that are not UTF-8 are shown as they were before JSON replaced them.
std::vector<std::string> answer_lines(const Json& answer);

// Turns an answer into lines of text: answer_lines(), or a command's own function.
using PrintAnswer = std::vector<std::string> (*)(const Json& answer);

// Reads an answer, which any program may have sent. Error: `malformed_message`, unless it is a JSON
// object with few levels; many could exhaust the stack.
Result<Json> parse_answer(std::string_view text);

// Prints a line for people on standard error, so that no script takes it for part of the answer.
void print_note(const std::string& line);
void print_warning(const std::string& text);

// Prints the answer's lines, or the answer itself as one line of JSON. `notes` may be null; JSON
// gets none. The field `warning` goes to standard error in either form.
void print_answer(const Json& answer, PrintAnswer lines, PrintAnswer notes, bool as_json);

}  // namespace memberlist::agent
