// Prepares command lines for the CLI11 parser, and turns its errors into our messages.
#pragma once

#include <optional>
#include <string>
#include <string_view>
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

// Reads the value of a switch as the command line does: "true", "no", "1" and so on.
std::optional<bool> read_switch(const std::string& text);

// Returns the one of `names` that is closest to `word`; case does not count, and '_' is '-'.
// Prefers a near miss, then a name that is a part of the word, as `join` is of Serf's `retry_join`.
std::string closest_name(const std::vector<std::string>& names, std::string_view word);

// The long names of the options that the help shows, without their dashes.
std::vector<std::string> option_names(const CLI::App& app);

// Returns the text of `error` without secrets: it shows no argument that has the form of a key, no
// value of an unknown option, and no unexpected argument of a command line that deals with secrets.
// If an unknown option or command is a near miss of a known one, the text suggests that one.
std::string explain_parse_error(const CLI::App& app, const CLI::ParseError& error, int argc,
                                const char* const* argv);

// Hides in `text` each argument that has the form of a key.
std::string without_keys(std::string text, int argc, const char* const* argv);

}  // namespace memberlist::tools
