#include "agent/options/option_sources.hpp"

#include <algorithm>
#include <span>
#include <string_view>

#include "agent/options/config_file.hpp"
#include "common/arguments.hpp"

namespace memberlist::agent {

namespace {

struct CommandLine {
    const CLI::App& app;
    std::span<const char* const> arguments;
};

bool is_typed(const CommandLine& line, const std::string& name) {
    return std::any_of(line.arguments.begin(), line.arguments.end(), [&](std::string_view argument) {
        return argument == name || argument.starts_with(name + "=");
    });
}

// Like CLI11, looks at the command line first, then at the file, then at the environment.
std::string as_given(const CommandLine& line, const CLI::Option& option) {
    for (const std::string& name : option.get_lnames()) {
        if (is_typed(line, "--" + name)) return "--" + name;
    }
    if (const std::string file = config_file_with(line.app, option); !file.empty())
        return "'" + option.get_single_name() + "' in " + file;
    return "the environment variable " + option.get_envname();
}

}  // namespace

std::string explain_exclusion(const CLI::App& app, const CLI::ExcludesError& error, int argc,
                              const char* const* argv) {
    const CommandLine line{app, {argv, static_cast<std::size_t>(argc)}};
    for (const CLI::Option* option : app.get_options()) {
        for (const CLI::Option* other : option->get_excludes()) {
            if (option->count() > 0 && other->count() > 0)
                return as_given(line, *option) + " cannot be used together with " + as_given(line, *other);
        }
    }
    return error.what();
}

std::string explain_value(const CLI::App& app, const CLI::ParseError& error, int argc,
                          const char* const* argv) {
    const CommandLine line{app, {argv, static_cast<std::size_t>(argc)}};
    std::string text = tools::explain_parse_error(app, error, argc, argv);
    for (const CLI::Option* option : app.get_options()) {
        const std::string name = option->get_name();
        if (!option->get_envname().empty() && text.starts_with(name + ": "))
            return as_given(line, *option) + text.substr(name.size());
    }
    return text;
}

}  // namespace memberlist::agent
