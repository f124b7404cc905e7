// Settings: the options of memberlist-agent. Each is one call of add_setting() or
// add_list_setting(), with its name, its parser, what it sets, and its help.
#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "agent/options/options.hpp"

namespace memberlist::agent {

// The options found so far. They are applied last, because --profile replaces the whole Config.
struct Settings {
    CLI::App& app;
    Config profile = Config::lan();
    std::vector<std::function<void(Options&)>> changes = {};
};

// Rejects an option in the place of a value. CLI11 would take it as the value and then report a
// misleading error.
inline void check_is_no_option(const CLI::App& app, const std::string& name, const std::string& text) {
    const std::string option = text.substr(0, text.find('='));
    if (option.starts_with("--") && app.get_option_no_throw(option) != nullptr)
        throw CLI::ValidationError(name, "needs a value, but is followed by " + option);
}

template <class Parse, class Apply>
void add_change(Settings& settings, const std::string& name, const std::string& text, Parse parse,
                Apply apply) {
    check_is_no_option(settings.app, name, text);
    auto value = parse(text);
    if (!value) throw CLI::ValidationError(name, value.error().message());
    settings.changes.emplace_back(
        [apply, value = std::move(*value)](Options& options) { apply(options, value); });
}

// Adds an option. `parse` turns its text into a Result; `apply` stores the value in the Options.
template <class Parse, class Apply>
CLI::Option* add_setting(Settings& settings, const std::string& name, const std::string& value_name,
                         Parse parse, Apply apply, const std::string& help) {
    const auto take = [&settings, name, parse, apply](const std::string& text) {
        add_change(settings, name, text, parse, apply);
    };
    return settings.app.add_option_function<std::string>(name, take, help)->type_name(value_name);
}

// The same for an option that may be repeated: `apply` receives each value.
template <class Parse, class Apply>
void add_list_setting(Settings& settings, const std::string& name, const std::string& value_name, Parse parse,
                      Apply apply, const std::string& help) {
    const auto take = [&settings, name, parse, apply](const std::vector<std::string>& texts) {
        for (const std::string& text : texts) add_change(settings, name, text, parse, apply);
    };
    settings.app.add_option_function<std::vector<std::string>>(name, take, help + "; may be repeated")
        ->type_name(value_name)
        ->allow_extra_args(false);
}

}  // namespace memberlist::agent
