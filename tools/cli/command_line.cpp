#include "cli/command_line.hpp"

#include <cstdlib>
#include <sstream>

#include "base/plain_text.hpp"
#include "cli/arguments.hpp"
#include "text/text_codec.hpp"

namespace memberlist::tools {

namespace {

// CLI11 takes an empty environment variable for one that is not set, but an empty key variable
// usually means a missing secret.
void warn_of_empty_key(const std::string& program, const CLI::App& command) {
    for (const CLI::App* chosen : command.get_subcommands()) warn_of_empty_key(program, *chosen);
    const CLI::Option* const key = command.get_option_no_throw("--encrypt");
    if (key == nullptr || key->count() + command.count("--keys-file") + command.count("--keyring-file") > 0)
        return;
    if (std::getenv(key->get_envname().c_str()) != nullptr)
        complain(program, key->get_envname() + " is empty, so no key is used");
}

}  // namespace

int run_tool(const std::string& program, const std::function<ExitCode()>& run) {
    prepare_standard_streams();
    ExitCode code = run();
    if (const auto error = output_error()) {
        complain(program, "cannot write to standard output: " + error.message());
        code = ExitCode::failure;
    }
    return static_cast<int>(code);
}

std::optional<ExitCode> parse_arguments(CLI::App& app, int argc, const char* const* argv) {
    try {
        app.parse(reversed_arguments(argc, argv));
    } catch (const CLI::Success& help_or_version) {
        std::ostringstream text;
        app.exit(help_or_version, text);
        print_line(text.str().substr(0, text.str().size() - 1));  // the text ends in a line break
        return ExitCode::success;
    } catch (const CLI::ParseError& error) {
        const std::string text = explain_parse_error(app, error, argc, argv);
        complain(app.get_name(), text.ends_with('?') ? text : text + "; see --help");
        return ExitCode::usage;
    }
    warn_of_empty_key(app.get_name(), app);
    return std::nullopt;
}

Result<std::uint64_t> NumberRange::parse(const std::string& text) const {
    const auto number = parse_number<std::uint64_t>(text);
    if (number && *number >= least && *number <= most) return *number;
    return Error{Errc::invalid_argument, "must be " + to_string() + but_not(text)};
}

std::string NumberRange::to_string() const {
    return "a number from " + std::to_string(least) + " to " + std::to_string(most);
}

}  // namespace memberlist::tools
