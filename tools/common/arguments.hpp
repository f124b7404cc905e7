// Command lines as CLI11 has to be given them, and its errors as we show them.
#pragma once

#include <string>
#include <vector>

namespace CLI {  // NOLINT(readability-identifier-naming): not ours
class App;
class ParseError;
}  // namespace CLI

namespace memberlist::tools {

// Returns the arguments after the program's name in reverse order, as CLI11 expects them. Splits
// `--flag=` into `--flag ""`: CLI11 ignores an empty value after an equals sign and takes the next
// argument.
std::vector<std::string> reversed_arguments(int argc, const char* const* argv);

// Returns the text of `error` without secrets: it shows no argument that has the form of a key, no
// value of an unknown option, and no unexpected argument of a command line that deals with secrets.
std::string explain_parse_error(const CLI::App& app, const CLI::ParseError& error, int argc,
                                const char* const* argv);

}  // namespace memberlist::tools
