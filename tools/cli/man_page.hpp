// Generates a manual page and shell completions from a program's options. The hidden option
// `--generate man|bash|zsh` prints them, and `cmake --install` installs them.
#pragma once

#include <string>

#include "cli/manual.hpp"

namespace memberlist::tools {

// Returns the manual page in roff format, for section 1 of the manual.
std::string man_page(const CLI::App& app, const Manual& manual);

// Completes options and commands, and otherwise file names.
std::string bash_completion(const CLI::App& app);
std::string zsh_completion(const CLI::App& app);

}  // namespace memberlist::tools
