#include "common/arguments.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <span>

#include "memberlist/keyring.hpp"

namespace memberlist::tools {

namespace {

// An absolute path of 32 letters and slashes is base64 of 24 bytes, too.
bool has_form_of_key(const std::string& text) {
    return parse_key(text) && (!text.starts_with('/') || text.ends_with('='));
}

// A value may be the secret of a misspelled option, or the second word of one.
std::string explain_unexpected(const std::vector<std::string>& unexpected,
                               std::span<const char* const> arguments) {
    if (unexpected.empty()) return "too many arguments";
    const std::string& first = unexpected.front();
    const std::size_t name_end =
        first.starts_with("--") ? first.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") : 2;
    if (first.starts_with('-')) return "there is no option " + first.substr(0, name_end);
    const auto is_about_secret = [](std::string_view argument) {
        const auto has = [&](const char* word) { return argument.find(word) != argument.npos; };
        return has("auth") || has("key") || has("encrypt") || has("token");
    };
    if (std::none_of(arguments.begin(), arguments.end(), is_about_secret))
        return "the argument '" + first + "' was not expected";
    const auto found = std::find(arguments.begin(), arguments.end(), first);
    if (found == arguments.end()) return "too many arguments";
    return "argument " + std::to_string(found - arguments.begin() + 1) + " was not expected";
}

}  // namespace

std::vector<std::string> reversed_arguments(int argc, const char* const* argv) {
    std::vector<std::string> arguments;
    for (const std::string argument : std::span(argv, static_cast<std::size_t>(argc)).subspan(1)) {
        const bool has_empty_value = argument.starts_with("--") && argument.find('=') == argument.size() - 1;
        arguments.push_back(has_empty_value ? argument.substr(0, argument.size() - 1) : argument);
        if (has_empty_value) arguments.emplace_back();
    }
    std::reverse(arguments.begin(), arguments.end());
    return arguments;
}

std::string explain_parse_error(const CLI::App& app, const CLI::ParseError& error, int argc,
                                const char* const* argv) {
    const auto arguments = std::span(argv, static_cast<std::size_t>(argc)).subspan(1);
    std::string text = dynamic_cast<const CLI::ExtrasError*>(&error) != nullptr
                           ? explain_unexpected(app.remaining(true), arguments)
                           : error.what();
    for (const std::string argument : arguments) {
        const std::string value =
            argument.starts_with('-') ? argument.substr(argument.find('=') + 1) : argument;
        if (!has_form_of_key(value)) continue;
        for (auto at = text.find(value); at != std::string::npos; at = text.find(value))
            text.replace(at, value.size(), "<a key>");
    }
    return text;
}

}  // namespace memberlist::tools
