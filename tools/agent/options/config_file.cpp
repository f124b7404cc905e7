#include "agent/options/config_file.hpp"

#include <toml++/toml.h>

#include <algorithm>
#include <stdexcept>
#include <vector>

#include "agent/options/option_table.hpp"
#include "base/plain_text.hpp"
#include "cli/arguments.hpp"
#include "files/saved_text.hpp"
#include "text/text_codec.hpp"

namespace memberlist::agent {

namespace {

struct BadToml : std::runtime_error {
    using std::runtime_error::runtime_error;
};

std::string with_dashes(std::string name) {
    std::replace(name.begin(), name.end(), '_', '-');
    return name;
}

// Replaces quoted text in an error of toml++ with "...", because it may be a secret. Short quotes,
// such as a character or a keyword, stay, and so does the name of a repeated key.
std::string without_values(std::string_view description) {
    constexpr std::size_t shown_max = 6;
    const std::size_t open = description.find('\'');
    if (open == description.npos) return std::string(description);
    const std::string_view rest = description.substr(open + 1);
    const std::string_view word = rest.substr(0, rest.find('\''));
    const bool is_key = description.find("redefine") < open && is_like_a_name(word);
    const std::string head = std::string(description.substr(0, open + 1)) +
                             std::string(word.size() <= shown_max || is_key ? word : "...");
    return word.size() == rest.size() ? head : head + "'" + without_values(rest.substr(word.size() + 1));
}

bool has_bare_value(std::string_view text, std::size_t line) {
    for (; line > 1 && text.find('\n') != text.npos; --line) text.remove_prefix(text.find('\n') + 1);
    text = text.substr(0, text.find_first_of("#\n"));
    const std::size_t equals = text.find('=');
    if (equals == text.npos || text.find_first_of("\"'", equals) != text.npos) return false;
    const std::string_view value = trimmed(text.substr(equals + 1));
    return !value.empty() && value != "true" && value != "false" && !parse_number<std::int64_t>(value);
}

// Refuses a key with very many dots. toml++ nests a table for each part of a dotted key, and would
// run out of stack.
void check_nesting(std::string_view text) {
    constexpr std::size_t dots_max = 1'000;
    std::size_t dots = 0;
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text[i] == '\n' || text[i] == ',') dots = 0;
        if (text[i] == '.' && ++dots > dots_max)
            throw BadToml(line_at(text, i) + ": the key has too many parts");
    }
}

BadToml error_at(const toml::source_region& place, const std::string& text) {
    return BadToml("line " + std::to_string(place.begin.line) + ": " + text);
}

// Returns the value as it would be written on the command line.
std::string text_of(const toml::node& value) {
    if (const auto text = value.value_exact<std::string>()) return *text;
    if (const auto number = value.value_exact<std::int64_t>()) return std::to_string(*number);
    if (const auto flag = value.value_exact<bool>()) return *flag ? "true" : "false";
    throw error_at(value.source(), "the value must be a quoted string, an integer, true or false");
}

const OptionRow& option_for(const OptionTable& table, const toml::key& key, const toml::node& value) {
    const std::string name(key.str());
    if (!is_like_a_name(name)) throw error_at(key.source(), "this is not the name of an option");
    if (value.is_table() || value.is_array_of_tables())
        throw error_at(key.source(),
                       "remove the section '" + name + "'; all options belong to the top level");
    const OptionRow* const row = table.find("--" + with_dashes(name));
    if (row != nullptr && !row->rules.is_only_typed) return *row;
    if (row != nullptr || name == "help" || name == "version")
        throw error_at(key.source(), "'" + name + "' works only on the command line");
    std::vector<std::string> names;
    for (const OptionRow& other : table.rows()) {
        if (!other.rules.is_only_typed) names.push_back(other.name().substr(2));
    }
    throw error_at(key.source(), "there is no option '" + name + "'; did you mean '" +
                                     tools::closest_name(names, name) + "'?");
}

std::vector<std::string> values_for(const OptionRow& option, const toml::key& key, const toml::node& value) {
    std::vector<std::string> values;
    if (const toml::array* const list = value.as_array()) {
        for (const toml::node& entry : *list) values.push_back(text_of(entry));
    } else {
        values.push_back(text_of(value));
    }
    if (!option.is_switch() || values.empty()) return values;
    // Return no value for a switch that is false. Otherwise, it would count as given, and conflict
    // with the options that it excludes.
    const std::optional<bool> is_set = tools::read_switch(values.front());
    if (values.size() > 1 || !is_set)
        throw error_at(value.source(), "'" + std::string(key.str()) + "' must be true or false");
    return std::vector<std::string>(*is_set ? 1 : 0, "true");
}

// Whether the agent is less protected without this option.
bool is_protection(const std::string& option) {
    constexpr std::string_view names[] = {"--encrypt",         "--keys-file",   "--keyring-file",
                                          "--http-token-file", "--rpc-auth",    "--rpc-auth-file",
                                          "--allow-network",   "--allow-source"};
    return option.starts_with("--tls-") || std::ranges::count(names, option) > 0;
}

ConfigEntries toml_entries(const OptionTable& table, const std::string& text, const std::string& path) {
    check_nesting(text);
    ConfigEntries entries;
    std::map<const OptionRow*, std::string> keys;
    try {
        for (const auto& [key, value] : toml::parse(text)) {
            const OptionRow& option = option_for(table, key, value);
            if (const auto [other, is_new] = keys.try_emplace(&option, key.str()); !is_new)
                throw error_at(key.source(),
                               "'" + other->second + "' sets the same option; remove one of them");
            if (auto values = values_for(option, key, value); !values.empty())
                entries.push_back({option.name(), std::move(values), key_in_file(key.str(), path)});
            else if (is_protection(option.name()))
                throw error_at(key.source(),
                               "'" + std::string(key.str()) +
                                   "' is empty, so it protects nothing; fill it in or remove it");
        }
    } catch (const toml::parse_error& error) {
        const bool is_bare = has_bare_value(text, error.source().begin.line);
        throw error_at(error.source(),
                       without_values(error.description()) + (is_bare ? "; put the value in quotes" : ""));
    }
    return entries;
}

}  // namespace

// Uses toml++, because CLI11's own reader cuts a string at a '#' and does not understand escapes.
Result<ConfigEntries> read_toml(const OptionTable& table, const std::string& text, const std::string& path) {
    try {
        return toml_entries(table, text, path);
    } catch (const BadToml& error) {
        return Error{Errc::invalid_argument, path + ": " + error.what()};
    }
}

std::string key_in_file(std::string_view key, const std::string& path) {
    return "'" + std::string(key) + "' in " + path;
}

bool is_like_a_name(std::string_view word) {
    const bool is_plain = word.find_first_not_of("abcdefghijklmnopqrstuvwxyz_-") == word.npos;
    return word.size() <= (is_plain ? 40 : 15);
}

}  // namespace memberlist::agent
