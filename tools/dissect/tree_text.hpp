// Formats the tree of a decoded packet or stream as text. Data from the network is quoted or in
// hexadecimal, never raw.
#pragma once

#include <string>

#include "dissect/layer.hpp"

namespace memberlist::tools {

// One line per layer and field: offset, length, name, value.
std::string to_text(const Layer& tree);

// Summarizes the tree in one line: the wrapping layers, the main fields of the messages, and the
// first problem.
std::string summary(const Layer& tree);

// The content of the messages, to follow the summary: an indented line for each part, with a line
// break before it. Long lists are shortened, but every message of a batch is shown.
std::string content_outline(const Layer& tree);

// Returns a value as text, such as `127.0.0.1`, `"node-a"`, `0a0b (2 bytes)` or `nil`.
std::string value_text(const Value& value);

}  // namespace memberlist::tools
