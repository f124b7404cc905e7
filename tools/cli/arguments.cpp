#include "cli/arguments.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <span>
#include <tuple>

#include "base/plain_text.hpp"
#include "cli/manual.hpp"
#include "text/text_codec.hpp"

namespace memberlist::tools {

namespace {

// How many letters must change, appear, disappear or swap places to turn one word into the other.
std::size_t edit_distance(std::string_view a, std::string_view b) {
    std::vector rows(a.size() + 1, std::vector<std::size_t>(b.size() + 1));
    for (std::size_t i = 0; i <= a.size(); ++i) {
        for (std::size_t j = 0; j <= b.size(); ++j) {
            std::size_t& least = rows[i][j] = i + j;
            if (i == 0 || j == 0) continue;
            const std::size_t changed = rows[i - 1][j - 1] + (a[i - 1] != b[j - 1]);
            least = std::min({changed, rows[i - 1][j] + 1, rows[i][j - 1] + 1});
            if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                least = std::min(least, rows[i - 2][j - 2] + 1);
        }
    }
    return rows.back().back();
}

struct ClosestWord {
    enum class Match { near_miss, part, none } match = Match::none;
    std::size_t changes = SIZE_MAX;
    std::string word = {};
};

std::string plain_spelling(std::string_view word) {
    constexpr std::size_t bytes_compared = 64;  // more than any name has
    std::string plain = in_lower_case(word.substr(0, bytes_compared));
    std::replace(plain.begin(), plain.end(), '_', '-');
    return plain;
}

ClosestWord closest_word(std::string_view word, const std::vector<std::string>& known) {
    using Match = ClosestWord::Match;
    const std::string wanted = plain_spelling(word);
    ClosestWord best;
    for (const std::string& name : known) {
        const std::size_t changes = edit_distance(plain_spelling(name), wanted);
        const bool is_near = changes <= (name.size() <= 5 ? 1U : 2U);
        const bool is_part = ("-" + wanted + "-").find("-" + plain_spelling(name) + "-") != std::string::npos;
        const Match match = is_near ? Match::near_miss : is_part ? Match::part : Match::none;
        if (std::tie(match, changes) < std::tie(best.match, best.changes)) best = {match, changes, name};
    }
    return best;
}

// Returns an option without its value: "--rpc-auth" for "--rpc-auth=KEY", and "-k" for "-kKEY".
std::string without_value(const std::string& option) {
    const char* const name_letters = "abcdefghijklmnopqrstuvwxyz0123456789-_";
    const std::string name =
        option.substr(0, option.starts_with("--") ? option.find_first_not_of(name_letters) : 2);
    // If "--" is followed by a capital or another unusual character, the whole word may be a
    // secret, so show only that character.
    return name == "--" && option != name ? option.substr(0, 3) + "..." : name;
}

bool is_about_secrets(std::span<const char* const> arguments) {
    return std::any_of(arguments.begin(), arguments.end(), [](std::string_view argument) {
        const auto has = [&](const char* word) { return argument.find(word) != argument.npos; };
        return has("auth") || has("key") || has("encrypt") || has("token") || has("provider=");
    });
}

// Returns an error with "did you mean" if the first unexpected argument is a near miss of an option
// or a command, or else an empty string.
std::string explain_misspelling(const CLI::App& app, std::span<const char* const> arguments) {
    const std::vector<std::string> unexpected = app.remaining(true);
    if (unexpected.empty()) return {};
    const std::string& first = unexpected.front();
    const CLI::App* command = &app;
    std::string before;  // the parent commands, such as "keys "
    std::size_t depth = 0;
    for (; !command->get_subcommands().empty(); ++depth) {
        command = command->get_subcommands().front();
        before += command->get_name() + ' ';
    }
    if (first.starts_with("--")) {
        const std::string whole = first.substr(2, first.find('=') - 2);
        const bool differs_in_case_only = closest_word(whole, option_names(*command)).changes == 0;
        const std::string name = differs_in_case_only ? whole : without_value(first).substr(2);
        const ClosestWord closest = closest_word(name, option_names(*command));
        if (closest.match != ClosestWord::Match::near_miss || closest.word == name) return {};
        return "there is no option --" + name + "; did you mean --" + closest.word + '?';
    }
    // The user may have written a long option with one dash, as Go's programs allow. A word that
    // resembles no option may be "-kKEY", so it is not repeated.
    if (first.starts_with('-') && first.size() > 2) {
        const std::string name = without_value('-' + first).substr(2);
        const ClosestWord closest = closest_word(name, option_names(*command));
        if (closest.match == ClosestWord::Match::none) return {};
        const bool is_near = closest.match == ClosestWord::Match::near_miss;
        return "there is no option " + (is_near ? '-' + name : without_value(first) + "...") +
               "; did you mean --" + closest.word + '?';
    }
    // If the command line deals with secrets, an unexpected word may be a part of one. The word is
    // then repeated in the error only if it stands where a command belongs.
    const bool is_in_place_of_command = depth < arguments.size() && first == arguments[depth];
    if (first.starts_with('-') || (!is_in_place_of_command && is_about_secrets(arguments))) return {};
    std::vector<std::string> names;
    for (const CLI::App* next : named_subcommands(*command)) names.push_back(next->get_name());
    const ClosestWord closest = closest_word(first, names);
    if (closest.match != ClosestWord::Match::near_miss || closest.word == first) return {};
    return "there is no command '" + before + first + "'; did you mean '" + before + closest.word + "'?";
}

// Describes the first unexpected argument without revealing secrets. A stray value may be the
// secret of a misspelled option, or the second word of a secret.
std::string explain_unexpected(const std::vector<std::string>& unexpected,
                               std::span<const char* const> arguments) {
    if (unexpected.empty()) return "too many arguments";
    const std::string& first = unexpected.front();
    if (first.starts_with('-')) return "there is no option " + without_value(first);
    if (!is_about_secrets(arguments)) return "the argument '" + first + "' was not expected";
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

std::optional<bool> read_switch(const std::string& text) {
    bool is_on = false;
    if (text.empty() || !CLI::detail::lexical_cast(text, is_on)) return std::nullopt;
    return is_on;
}

std::string closest_name(const std::vector<std::string>& names, std::string_view word) {
    return closest_word(word, names).word;
}

std::vector<std::string> option_names(const CLI::App& app) {
    std::vector<const CLI::App*> parts = option_groups(app);
    parts.push_back(&app);
    std::vector<std::string> names;
    for (const CLI::App* part : parts) {
        for (const CLI::Option* option : part->get_options()) {
            if (option->get_group().empty()) continue;
            names.insert(names.end(), option->get_lnames().begin(), option->get_lnames().end());
        }
    }
    return names;
}

std::string explain_parse_error(const CLI::App& app, const CLI::ParseError& error, int argc,
                                const char* const* argv) {
    const auto arguments = std::span(argv, static_cast<std::size_t>(argc)).subspan(1);
    const bool has_extras = dynamic_cast<const CLI::ExtrasError*>(&error) != nullptr;
    // CLI11 reports what is missing first, even if it is only misspelled.
    const bool lacks_something = dynamic_cast<const CLI::RequiredError*>(&error) != nullptr ||
                                 dynamic_cast<const CLI::RequiresError*>(&error) != nullptr;
    std::string text = has_extras || lacks_something ? explain_misspelling(app, arguments) : "";
    if (text.empty()) text = has_extras ? explain_unexpected(app.remaining(true), arguments) : error.what();
    return without_keys(std::move(text), argc, argv);
}

std::string without_keys(std::string text, int argc, const char* const* argv) {
    for (const std::string argument : std::span(argv, static_cast<std::size_t>(argc)).subspan(1)) {
        const std::string value =
            argument.starts_with('-') ? argument.substr(argument.find('=') + 1) : argument;
        if (!has_form_of_key(value)) continue;
        for (auto at = text.find(value); at != std::string::npos; at = text.find(value))
            text.replace(at, value.size(), "<a key>");
    }
    return text;
}

}  // namespace memberlist::tools
