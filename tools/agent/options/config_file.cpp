#include "agent/options/config_file.hpp"

#include <toml++/toml.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <vector>

#include "common/arguments.hpp"
#include "common/saved_text.hpp"
#include "common/small_file.hpp"
#include "common/text_codec.hpp"

namespace memberlist::agent {

namespace {

// Errors repeat only such words from the file. Others may be secrets, or endless.
bool is_like_a_name(std::string_view word) {
    const bool is_plain = word.find_first_not_of("abcdefghijklmnopqrstuvwxyz_-") == word.npos;
    return word.size() <= (is_plain ? 40 : 15);
}

// toml++ quotes what it saw: a character or a keyword, a whole number, or a key that is repeated.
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
    const std::string_view value = tools::trimmed(text.substr(equals + 1));
    return !value.empty() && value != "true" && value != "false" && !tools::parse_number<std::int64_t>(value);
}

// toml++ makes a table of each part of a dotted key, and would run out of stack.
void check_nesting(std::string_view text) {
    constexpr std::size_t dots_max = 1'000;
    std::size_t dots = 0;
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text[i] == '\n' || text[i] == ',') dots = 0;
        if (text[i] == '.' && ++dots > dots_max)
            throw CLI::ConfigError("--config: " + tools::line_at(text, i) + ": the key has too many parts");
    }
}

CLI::ConfigError error_at(const toml::source_region& place, const std::string& text) {
    return CLI::ConfigError("--config: line " + std::to_string(place.begin.line) + ": " + text);
}

// Returns the value as it would be written on the command line.
std::string text_of(const toml::node& value) {
    if (const auto text = value.value_exact<std::string>()) return *text;
    if (const auto number = value.value_exact<std::int64_t>()) return std::to_string(*number);
    if (const auto flag = value.value_exact<bool>()) return *flag ? "true" : "false";
    throw error_at(value.source(), "the value must be a quoted string, an integer, true or false");
}

// CLI11's own reader cuts a text at a '#' and does not know escapes.
class TomlReader final : public CLI::ConfigTOML {
public:
    explicit TomlReader(const CLI::App& app) : app_(app) {}

    // CLI11 asks several times, but a pipe can be read only once. It then opens the returned path,
    // which must not be a pipe whose writer has gone.
    std::string load(const std::string& path) {
        if (path_ != path) {
            auto text = tools::read_text_file(path);
            if (!text) throw CLI::ValidationError(text.error().message());
            text_ = std::move(*text);
            path_ = path;
        }
        std::error_code ignored;
        return std::filesystem::is_regular_file(path, ignored) ? path : "/dev/null";
    }

    std::string path_if_it_sets(const CLI::Option& option) const {
        const auto options = read_items();
        const auto is_it = [&](const CLI::ConfigItem& item) { return option.check_lname(item.name); };
        return std::any_of(options.begin(), options.end(), is_it) ? path_.value_or("") : "";
    }

    std::vector<CLI::ConfigItem> from_config(std::istream&) const override { return read_items(); }

private:
    std::vector<CLI::ConfigItem> read_items() const {
        check_nesting(text_);
        std::vector<CLI::ConfigItem> options;
        try {
            for (const auto& [key, value] : toml::parse(text_)) options.push_back(item(key, value));
        } catch (const toml::parse_error& error) {
            const bool is_bare = has_bare_value(text_, error.source().begin.line);
            throw error_at(error.source(), without_values(error.description()) +
                                               (is_bare ? "; put the value in quotes" : ""));
        }
        std::erase_if(options, [](const CLI::ConfigItem& item) { return item.inputs.empty(); });
        // CLI11 parses each option at once, and `consul` changes the default port of the others.
        std::stable_partition(options.begin(), options.end(),
                              [](const CLI::ConfigItem& item) { return item.name == "consul"; });
        return options;
    }

    CLI::ConfigItem item(const toml::key& key, const toml::node& value) const {
        const std::string name(key.str());
        if (!is_like_a_name(name)) throw error_at(key.source(), "this is not the name of an option");
        if (value.is_table() || value.is_array_of_tables())
            throw error_at(key.source(),
                           "remove the section '" + name + "'; all options belong to the top level");
        const CLI::Option* const option = app_.get_option_no_throw("--" + name);
        if (option == nullptr)
            throw error_at(key.source(), "there is no option '" + name + "'; did you mean '" +
                                             tools::closest_name(tools::option_names(app_), name) + "'?");
        CLI::ConfigItem item{.parents = {}, .name = name, .inputs = {}};
        if (const toml::array* const list = value.as_array()) {
            for (const toml::node& entry : *list) item.inputs.push_back(text_of(entry));
        } else {
            item.inputs.push_back(text_of(value));
        }
        // CLI11 would count a flag that is false as given, and refuse the options that it excludes.
        const bool is_flag = option->get_expected_min() == 0;
        if (is_flag && item.inputs.size() == 1) {
            bool is_set = false;
            if (!CLI::detail::lexical_cast(item.inputs.front(), is_set))
                throw error_at(value.source(), "'" + name + "' must be true or false");
            if (!is_set) item.inputs.clear();
        }
        return item;
    }

    const CLI::App& app_;
    std::optional<std::string> path_;
    std::string text_;
};

}  // namespace

void add_config_file(CLI::App& app) {
    const auto reader = std::make_shared<TomlReader>(app);
    app.set_config("--config", "",
                   "Read options from this TOML file. An example: join = [\"10.0.0.5\", \"10.0.0.6\"]. "
                   "Options on the "
                   "command line replace those in the file")
        ->type_name("FILE")
        ->transform([reader](const std::string& path) { return reader->load(path); });
    app.config_formatter(reader);
}

std::string config_file_with(const CLI::App& app, const CLI::Option& option) {
    const auto reader = std::dynamic_pointer_cast<TomlReader>(app.get_config_formatter());
    return reader ? reader->path_if_it_sets(option) : "";
}

}  // namespace memberlist::agent
