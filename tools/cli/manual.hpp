// The help of the programs, laid out like a manual page: NAME, SYNOPSIS, DESCRIPTION, COMMANDS,
// OPTIONS, further sections, EXIT STATUS, EXAMPLES.
#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <utility>
#include <vector>

namespace memberlist::tools {

// All texts are broken into lines, except `arguments`, `exit_status`, `examples` and lines that
// start with a space.
struct Manual {
    std::string summary;      ///< What the tool does, without a full stop.
    std::string arguments;    ///< Arguments in the synopsis: "[OPTIONS] FILE".
    std::string description;  ///< Paragraphs, separated by empty lines.
    /// Further sections, each with its title in capitals and its text.
    std::vector<std::pair<std::string, std::string>> sections = {};
    /// One line per exit code, such as "0  everything could be decoded".
    std::vector<std::string> exit_status;
    std::vector<std::string> examples;  ///< Command lines.
    /// For a program with many options: the name of the option group that most users need. If it is
    /// set, --help is an overview, and --help-all has everything.
    std::string common_group = {};
};

// CLI11 stores both commands and option groups as subcommands; option groups have no name.
std::vector<const CLI::App*> named_subcommands(const CLI::App& app);
std::vector<const CLI::App*> option_groups(const CLI::App& app);

// Returns the usage and the help text of each command. If the manual has a `common_group`, the list
// has all levels of subcommands with their arguments, such as "keys use KEY [--partial]". Otherwise
// it has only the names of the top-level commands.
std::vector<std::pair<std::string, std::string>> all_commands(const CLI::App& app, const Manual& manual);

// The options that are not hidden, by group: the common one first, the others as they were added.
std::vector<std::pair<std::string, std::vector<const CLI::Option*>>> grouped_options(const CLI::App& app,
                                                                                     const Manual& manual);

// Sets the help of `app`, including its options and option groups. A program, unlike a subcommand,
// also gets --version.
void set_manual(CLI::App& app, Manual manual);

// Adds --version, for a program without a manual.
void add_version(CLI::App& app);

}  // namespace memberlist::tools
